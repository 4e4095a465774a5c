// Passwords and certificates for each node, and where they come from. Secrets are read by name, never listed,
// while the connections are being made. First hit: flag → the Secret that the pod itself names → the chart's or
// the operator's CR's Secret → REDISCLI_AUTH. A node that refuses the result is offered the other Secrets that its
// container references, unless a flag chose the password. What a flag or the environment gives is offered only to hosts
// that the user named, or when exactly one instance is selected: never to a stranger's Redis. A stored value that
// ends in a line break has several readings (pod_secrets.h), which are tried before any other Secret.
// Of two instances, the second gets the first's password only if it has none of its own.
#pragma once

#include "base/result.h"
#include "fleet/known_hosts.h"
#include "fleet/node.h"
#include "fleet/pod_secrets.h"
#include "kube/client.h"
#include "kube/spotahome.h"
#include "net/endpoint.h"
#include "redis/connection.h"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace redisctl::fleet {

// One kind of node's flags: --user, --password-file, --password-stdin, --password-secret; or the --sentinel-… ones.
struct GivenLogin {
    std::string user;
    std::optional<Secret> password;          // from a file, a variable or stdin
    std::optional<SecretRef> secret;         // --password-secret NAME:KEY
    std::optional<Secret> from_environment;  // REDISCLI_AUTH
    std::optional<Secret> other;             // --to-password-file: see Keyring::uses_other
    std::string password_file = {};          // of `password`
    std::string other_user = {};             // of `other`; empty: `user`
    std::string withheld_from = {};          // the named system that does not get REDISCLI_AUTH, although it is set
};

struct GivenTls {
    bool enabled = false;     // --tls, or a certificate flag
    net::TlsOptions options;  // --cacert --cert --key --sni --insecure
    std::string ca_file = {}, cert_file = {}, key_file = {};
    bool is_implied = false;  // only a certificate flag has enabled it
};

class Keyring {
  public:
    // client: nullptr without Kubernetes. `others`: for the pods of the other system of a migration.
    Keyring(kube::Client* client, const KnownHosts& hosts, GivenLogin redis, GivenLogin sentinel, GivenTls tls,
            kube::Client* others = nullptr);
    const KnownHosts& hosts() const { return hosts_; }
    // The user named these nodes, or exactly one instance is selected: what the flags and the environment give may be
    // offered.
    void trust_nodes(bool trusted) { trusted_ = trusted; }

    // Each: nullopt while a Secret is still under way (the task is woken when it is there), else what to use.
    // Errors: forbidden (with the rule to add) or not_found for a Secret that the pod names.
    std::optional<Result<std::optional<redis::Login>>> login(const Node& node, net::Task& waiter);
    std::optional<Result<std::optional<net::TlsOptions>>> tls(const Node& node, net::Task& waiter);
    void forget(net::Task& waiter);
    // The node has refused what login() gave. From now on that gives the next password; false: there is none left.
    bool try_next(const Node& node);
    bool was_refused_by(const Node& node) const { return refusing_.contains(node_key(node)); }
    // Whether the node gets --to-password-file: it is of the second instance, or is of the only one and has refused
    // its password.
    bool uses_other(const Node& node) const;

    // Reads all files and Secrets again, and returns whether one has changed. What cannot be read keeps its value.
    // A node that refuses its new password is offered the previous one, because pods restart one at a time.
    bool reload(Deadline deadline);
    // Whether a Secret is unknown because its request has failed.
    bool has_failed_read() const;

    // Replaces the hint of a refused login if the flags were withheld, or if the password file has a likely mistake.
    void explain_rejection(const Node& node, Error& error) const;

    // The Secret that login() took the node's password from; nullptr: none.
    const SecretRef* secret_in_use(const Node& node) const;
    // The value of another key of that Secret; nullptr: none.
    const Secret* beside_password(const Node& node, std::string_view key) const;
    // Whether that Secret's value has a final line break which the password lacks.
    bool drops_line_break(const Node& node) const;

    // "flag --password-file", "Secret redis/redis-password (env REDIS_PASSWORD of container redis)", "none": for `pods`
    // and error hints.
    std::string password_source(const Node& node) const;

  private:
    template <class Object>
    struct Fetched {
        Object object;
        std::unique_ptr<kube::Fetch> fetch;
    };
    using Lookup = Fetched<kube::SecretObject>;
    using FailoverLookup = Fetched<kube::FailoverSpec>;
    // The search for the password of a node that refused the first choice.
    struct Search {
        size_t refusals = 0;
        bool exhausted = false;
    };
    // Which of the readings of its first choice a node is offered.
    struct Reading {
        size_t index = 0, count = 0;
        bool exhausted = false;
    };
    struct Candidate {
        Secret password;
        SecretRef ref;  // its key is empty when the password is only a part of the value
    };
    struct PreviousLogin {
        redis::Login login;
        bool is_in_use = false;
    };
    using ObjectKey = std::tuple<kube::Client*, std::string, std::string>;  // namespace, name
    using PendingLogin = std::optional<Result<std::optional<redis::Login>>>;
    static void start_reading(const ObjectKey& key, Lookup& lookup);
    static void start_reading(const ObjectKey& key, FailoverLookup& lookup);
    template <class Object>
    static bool reload_objects(std::map<ObjectKey, Fetched<Object>>& known, Deadline deadline);
    bool reload_files();
    PendingLogin current_login(const Node& node, net::Task& waiter);
    PendingLogin first_choice(const Node& node, net::Task& waiter);
    Secret current_reading(const Node& node, const Secret& value, StoredIn place);
    bool try_next_reading(const Node& node);
    PendingLogin next_choice(const Node& node, Search& search, const std::optional<redis::Login>& first,
                             net::Task& waiter);
    std::vector<Candidate> candidates(const Node& node, const Secret& refused);
    kube::Client* client_of(const Node& node) const { return node.of_other_system ? others_ : client_; }
    // A pod to which plain hosts move: the flags are meant for those, and it names its own password and certificates.
    bool beside_hosts(const Node& node) const { return client_ == nullptr && !node.pod.empty(); }
    // Whether --password-file, --password-secret and REDISCLI_AUTH may be offered to the node.
    bool takes_given_login(const Node& node) const;
    Lookup& look_up(const Node& node, const std::string& name);
    // The Secret to read; nullopt while the CR that names it is under way, an empty one when none is named anywhere.
    std::optional<std::optional<SecretRef>> secret_for(const Node& node, net::Task& waiter);
    const GivenLogin& given(const Node& node) const { return node.kind == NodeKind::sentinel ? sentinel_ : redis_; }
    std::optional<SecretRef> secret_of(const Node& node) const;
    // The user for a password that was read from a Secret.
    const std::string& user_of(const Node& node) const;

    kube::Client *client_, *others_;
    const KnownHosts& hosts_;
    GivenLogin redis_, sentinel_;
    GivenTls tls_;
    bool trusted_ = false;
    std::map<std::string, SecretRef> in_use_;        // by node_key(node)
    std::map<std::string, Search> searches_;         // likewise
    std::set<std::string> refusing_;                 // likewise: the nodes that have refused any password
    std::set<std::string> refused_first_;            // addresses of nodes that want the other password
    std::map<std::string, redis::Login> offered_;    // by node_key(node): the latest result of login()
    std::map<std::string, PreviousLogin> previous_;  // likewise, before the last change
    std::map<ObjectKey, Lookup> secrets_;
    std::map<ObjectKey, FailoverLookup> failovers_;
    std::map<std::string, Reading> readings_;  // by node_key(node)
};

}  // namespace redisctl::fleet
