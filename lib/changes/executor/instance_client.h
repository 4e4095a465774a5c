// All that a plan's execution may do outside: ask nodes, read and patch objects, wait. The real one speaks to servers
// and the API; tests put a scripted one in its place.
#pragma once

#include "base/result.h"
#include "base/secret.h"
#include "base/time.h"
#include "changes/plan/plan.h"
#include "fleet/replication_stream.h"
#include "kube/objects.h"
#include "net/endpoint.h"
#include "redis/connection.h"
#include "redis/value.h"

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace redisctl::changes {

struct Ask {
    std::string node;  // a name of the instance, of a Sentinel too
    std::vector<Words> requests;
};
using Answer = Result<std::vector<redis::Value>>;

// One operation of a JSON patch (RFC 6902); value is JSON text.
struct PatchOp {
    std::string op, path, value;
};
enum class ObjectKind { service, pod };

class InstanceClient {
  public:
    virtual ~InstanceClient() = default;

    // One answer an ask, in order. A node that does not answer before the deadline is an error of its own. Deadlines
    // are written for nearby servers: the time that the network needs is added here.
    virtual std::vector<Answer> ask(std::span<const Ask> asks, Deadline deadline) = 0;
    Answer ask_one(const Ask& one, Millis timeout) {
        return std::move(ask(std::span(&one, 1), Deadline::after(timeout)).front());
    }

    // Nodes where a changing command that was given up may still run. Any answer of the node ends that.
    virtual std::vector<std::string> nodes_with_abandoned_changes() const { return {}; }

    // As ask(), on a connection of its own, of whoever is behind this address: a Service's that leads to the node.
    virtual Answer ask_through(const net::HostPort& address, const Ask& ask, Deadline deadline) = 0;

    // A part of a node's own history, read like a replica reads it. Errors: fleet/replication_stream.h.
    virtual Result<fleet::HistoryPart> history(const std::string& node, const fleet::HistoryRange& range,
                                               Deadline deadline) = 0;

    // All that a node holds, as an RDB in this folder, as `backup rdb` makes it. Returns its path. Errors: those of
    // fleet/snapshot.h, io.
    virtual Result<std::string> save_all(const std::string& node, const std::string& folder) = 0;

    // How we log in at a node; nullopt: without a password. Errors: those of a Secret that cannot be read.
    virtual Result<std::optional<redis::Login>> login(const std::string& node) = 0;

    // Errors: not_found where there is none; those of a Secret or a file that cannot be read.
    virtual Result<Secret> password(const PasswordAt& at) = 0;
    // Errors: usage, for a text that is no password; conflict, where one is kept already; those of the API; io.
    virtual Result<void> keep_password(const KeepPassword& keep) = 0;
    virtual Result<void> copy_keys(const CopyKeys& copy) = 0;
    // On a connection of its own that logs in like this. Errors: also unauthenticated.
    virtual Answer ask_as(const Ask& ask, const redis::Login& login, Deadline deadline) = 0;

    // Lets time pass. Errors: interrupted.
    virtual Result<void> pause(Millis duration) = 0;

    // Lock::check() of the instance's lock.
    virtual Result<void> check_lock() = 0;

    // Kubernetes; without it each is an error.
    virtual Result<kube::Service> service(const std::string& name) = 0;
    virtual Result<kube::Pod> pod(const std::string& name) = 0;
    // Errors: conflict when a `test` of it fails; reason UNKNOWN_OUTCOME when it may have been done.
    virtual Result<void> patch(ObjectKind kind, const std::string& name, const std::vector<PatchOp>& ops) = 0;
    // Annotations of a Service; an empty value removes one.
    virtual Result<void> annotate(const std::string& service, const std::map<std::string, std::string>& values) = 0;
    virtual Result<std::vector<kube::EndpointSlice>> endpoints(const std::string& service) = 0;
    // Until the predicate holds. Errors: timeout, with what the endpoints still are.
    virtual Result<void> await_endpoints(const std::string& service,
                                         const std::function<bool(const std::vector<kube::EndpointSlice>&)>& predicate,
                                         Deadline deadline) = 0;
    virtual Result<void> delete_pod(const std::string& name, const std::string& uid) = 0;
    virtual Result<void> lead_operator(const LeadOperator& lead) = 0;
};

}  // namespace redisctl::changes
