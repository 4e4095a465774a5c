// A second target beside the first, with its own cluster and logins. Its nodes are marked as such.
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

// Marks the nodes as the second instance's, and qualifies their names with `place`, because two releases of one chart
// have the same names.
void mark_as_other(Instance& instance, const std::string& place);
bool is_other(const Instance& instance);

}  // namespace redisctl::fleet
