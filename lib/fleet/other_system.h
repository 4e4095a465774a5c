// The second system of a migration. It is looked at as one with the first, so that whatever changes one system can move
// the master between the two. Kubernetes is only the way to reach its servers then.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "net/endpoint.h"

#include <cstdint>
#include <string>
#include <vector>

namespace redisctl::fleet {

// As the user named it: one in Kubernetes, or hosts.
struct OtherSystem {
    std::string context, kubeconfig;     // of its cluster; empty: as for the first system
    std::string ns, instance;            // an empty instance: the only one of the namespace
    std::vector<std::string> hosts;      // "host:port"; the names above are empty then
    std::vector<std::string> sentinels;  // of these hosts

    Result<std::vector<net::HostPort>> addresses() const;  // of the hosts. Errors: usage
    Result<std::vector<net::HostPort>> sentinel_addresses() const;
    bool in_kubernetes() const { return !ns.empty() || !instance.empty() || !context.empty() || !kubeconfig.empty(); }
    bool given() const { return in_kubernetes() || !hosts.empty(); }
    bool in_same_cluster() const { return in_kubernetes() && context.empty() && kubeconfig.empty(); }
};

// Where the two cannot reach each other redisctl carries the replication (migrate/doors.h). Each finds the other system
// behind a port beside it: a pod on its own loopback.
inline constexpr uint16_t door_to_old = 16378, door_to_new = 16379;
constexpr bool is_door(int64_t port) {
    return port == door_to_old || port == door_to_new;
}

// On a Service of the old system while it leads to the new one: its own selector, "key=value,key=value".
inline constexpr const char* migrated_annotation = "redisctl.io/migrated-from";

// Marks its nodes, and names them by their place too: two systems of one chart have the same names.
void mark_as_other(Instance& instance, const std::string& place);
bool is_other(const Instance& instance);

// `in_one_cluster`: their pods can call each other by name. Its nodes stand behind the own ones then. Services, pods
// and labels count for neither system any more: they say who is whose, and that is about to change.
void join_systems(Instance& instance, Instance other, bool in_one_cluster);

}  // namespace redisctl::fleet
