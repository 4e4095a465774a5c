// The one verb: ask many nodes at once. A dead node is an outcome of its own, never the end of the others.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "fleet/abandoned.h"
#include "fleet/dialer.h"
#include "fleet/keyring.h"
#include "fleet/node.h"
#include "fleet/refusal.h"
#include "fleet/replication_stream.h"
#include "fleet/snapshot.h"
#include "net/certificate.h"
#include "redis/codec.h"
#include "redis/value.h"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace redisctl::fleet {

class Link;
class Subscription;

struct Call {
    const Node* node;
    std::vector<redis::Request> requests;
    // Instead of the node's own, on a connection of its own that is closed afterwards: can somebody else log in there?
    std::optional<redis::Login> login = {};
    bool alone =
        false;  // with the node's own login, and also on a connection that is made for this and closed behind it
    // Requests that depend on the replies. They use the same connection, and their replies are appended if they come.
    std::function<std::vector<redis::Request>(const std::vector<redis::Value>&)> follow_up = {};
};

struct Outcome {
    // One a request that the protocol answers (not REPLCONF GETACK); error replies are values.
    Result<std::vector<redis::Value>> replies;
    Micros took{};      // from the start of its connection, or of its asking when it was there, to its last reply
    bool sent = false;  // false: no byte of the requests has left, so the node certainly did none of them
};

// The node rejected the password, or needs one.
bool is_login_refused(const Outcome& outcome);

class Fleet {
  public:
    // client_name: what CLIENT LIST shows for our connections.
    Fleet(Dialer& dialer, Keyring& keyring, std::string client_name);
    ~Fleet();

    // From now on connections stay open for the next exec(); a change asks the same few nodes again and again. One that
    // was closed meanwhile is made anew; one that breaks under a request is an outcome, never a silent second try.
    void keep_connections() { keep_ = true; }
    // Closes the connections that are kept; the next exec() connects and logs in again.
    void close_idle();
    // From now on a changing command that is given up cannot run after a later batch to its node (abandoned.h).
    void track_changes() { track_ = true; }
    // Whether such a command may still run there, because the node has not answered since.
    bool has_abandoned_change(const Node& node) const;
    // The fastest answer of this node so far; zero before the first.
    Micros round_trip(const Node& node) const;
    // While this fails, a change sends nothing more, not even its undo. A guard ties it to its own Lease.
    std::function<Result<void>()> check_authority = [] { return Result<void>(); };
    // From now on, requests to this node go to the process with this run ID, also if the node's address moves to
    // another one (moved_address.h). It costs a round trip for each new connection, and ends when the process is gone.
    void pin(const Node& node, const std::string& run_id);
    // What CLIENT LIST shows for connections made from now on.
    void rename(std::string client_name);

    // One outcome a call, in order. Errors in outcomes: unreachable, timeout (no connection within the dialer's
    // connect_timeout(), or no answer before the deadline), forbidden, unauthenticated, protocol, not_found; a pod that
    // is not running gives its own. After Ctrl-C the unfinished ones are `interrupted`.
    std::vector<Outcome> exec(std::span<const Call> calls, Deadline deadline);

    // As exec(), but Ctrl-C is an error of the whole.
    Result<std::vector<Outcome>> exec_unless_interrupted(std::span<const Call> calls, Deadline deadline);

    // How it logs in at this node; nullopt: without a password. Errors: those of a Secret that cannot be read, timeout,
    // interrupted.
    Result<std::optional<redis::Login>> login(const Node& node, Deadline deadline);

    // The validity of the certificate that each node presents; nullopt without TLS, or if it presents none in time.
    // The certificate is not verified, so nothing is sent but the handshake.
    std::vector<std::optional<net::Validity>> certificates(std::span<const Node* const> nodes, Deadline deadline);

    // Of the cluster that the node's pod is in; nullptr: a plain host.
    kube::Client* client_of(const Node& node) const { return dialer_.client_of(node); }

    // replication_stream.h
    Result<HistoryPart> read_history(const Node& node, const HistoryRange& range, Deadline deadline) {
        return fleet::read_history(dialer_, keyring_, client_name_, node, range, deadline);
    }

    // snapshot.h
    Snapshot snapshot(const Node& node, Waiting waiting) {
        const Deadline connect = Deadline::after(dialer_.connect_timeout(node)).earlier(waiting.end);
        return Snapshot(std::make_unique<ReplicationClient>(dialer_, keyring_, client_name_, node, connect, waiting));
    }

    // subscription.h
    std::unique_ptr<Subscription> subscribe(const Node& node);

  private:
    std::vector<Outcome> exec_once(std::span<const Call> calls, Deadline deadline);
    void follow_pinned_process(const Node& node, Deadline deadline);
    std::unique_ptr<Link> link_for(const Call& call, Deadline deadline);
    Outcome conclude(const Node& node, const Link* link, std::span<const redis::Request> kills, Outcome outcome);
    void put_away(const Call& call, std::unique_ptr<Link> link);

    Dialer& dialer_;
    Keyring& keyring_;
    std::string client_name_;
    bool keep_ = false, track_ = false;
    AbandonedConnections abandoned_;
    struct Pin {
        Node node;  // with the aliases that were known before the address moved
        std::string run_id;
    };
    std::map<std::string, Pin> pins_;  // by node_key()
    std::map<std::string, Micros> round_trips_;
    std::map<std::string, std::vector<std::unique_ptr<Link>>> idle_;  // by the node's namespace, name and address
};

}  // namespace redisctl::fleet
