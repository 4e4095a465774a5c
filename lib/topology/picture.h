// All views joined: what an instance looks like when every witness is heard. Pure values; commands print them, planners
// read them.
#pragma once

#include "base/error.h"
#include "base/finding.h"
#include "redis/node_view.h"
#include "redis/sentinel_view.h"
#include "topology/system_traits.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::topology {

enum class Health { healthy, degraded, critical, unknown };
std::string_view health_name(Health health);

// Who is the master, according to one witness. `says` is a node's name, or the address as it was told when no node of
// ours has it.
struct Witness {
    std::string source;  // role | sentinel | label | service
    std::string by;      // the node, Sentinel, pod or Service that says so
    std::string says;
};

// An address as a server reports it: "10.0.0.1:6379", "[::1]:6379".
std::string reported_address(const std::string& host, std::optional<int64_t> port);

struct NodePicture {
    std::string name, pod, k8s_node, address;
    std::optional<redis::NodeView> view;  // nullopt: did not answer; then error says why
    std::optional<Error> error;
    std::string role_label;  // isMaster, redisfailovers-role, role, redis-role … as "key=value"; empty when none

    // Derived:
    std::string master_node;             // the node that master_host:master_port is; empty when it is none of ours
    std::optional<int64_t> offset;       // master_repl_offset of a master, the applied offset of a replica
    std::optional<int64_t> lag_bytes;    // replica on the same history, from the same look; else nullopt
    std::optional<int64_t> lag_seconds;  // since the master last heard this replica's acknowledgement
    std::optional<int64_t> restarts;     // of all containers of its pod; nullopt without Kubernetes

    // Both are false if it did not answer.
    bool is_master() const { return view && view->role == redis::Role::master; }
    bool is_replica() const { return view && view->role == redis::Role::replica; }
};

struct SentinelPicture {
    std::string name, pod, k8s_node, address;
    std::optional<redis::SentinelView> view;
    std::optional<Error> error;
    std::optional<redis::SentinelMaster>
        master;  // of the masters it watches, the one of this instance; nullopt when it watches none of ours
    std::string master_node;  // the node that this is; empty when it is none of ours

    // Requires `master`.
    std::string named_master() const {
        return master_node.empty() ? reported_address(master->host, master->port) : master_node;
    }
};

struct ServicePicture {
    std::string name, type;                     // type: master | replicas | all | headless | sentinel | proxy | other
    std::vector<std::string> selector;          // "key=value"
    std::vector<std::string> ready, not_ready;  // nodes' names (or addresses) behind it
    std::string routes_to;                      // master | replica | all | nothing | unknown
    std::vector<std::string> closing = {};      // of `ready`: proxies that close every connection
    bool reaches_redis = true;                  // false if its ports lead only to exporters and the like
};

struct Picture {
    std::string name, ns;
    std::string system = "generic";     // as system_traits.h names them
    std::vector<std::string> evidence;  // why this system
    Health health = Health::unknown;
    std::string unselected_master;     // a replica follows this server, which the label selector excludes
    std::vector<std::string> ignored;  // codes of findings that it is meant to have
    // A node's name, or the address as it was told when all follow one outside; empty (null) unless all witnesses agree
    // and one of them has it at first hand.
    std::string master;
    std::vector<Witness> witnesses;
    std::vector<NodePicture> nodes;
    std::vector<SentinelPicture> sentinels;
    std::vector<ServicePicture> services;
    std::vector<Finding> findings;  // critical first
    int64_t missing_pods = 0;       // Redis pods that a StatefulSet specifies, but that are absent or terminating
    bool loses_config = false;      // observed, see loses_config() in system.h

    // Whether a restarted server reads what CONFIG REWRITE has written.
    bool config_stays() const { return traits().config_stays && !loses_config; }
    const NodePicture* node(std::string_view node_name) const;  // nullptr: there is none
    const SystemTraits& traits() const { return traits_of(system); }
    std::string full_name() const { return ns.empty() ? name : ns + "/" + name; }
};

}  // namespace redisctl::topology
