#include "session/identity.h"

#include "base/sha256.h"

#include <algorithm>

namespace redisctl {

std::set<std::string> object_uids(const InstanceState& state) {
    std::set<std::string> uids;
    for (const ProcessState* node : state.processes())
        if (!node->of_other_system) uids.insert(node->uid);
    for (const kube::Service& service : state.services) uids.insert(service.meta.uid);
    uids.erase("");
    return uids;
}

std::vector<std::string> kubernetes_identity(Context& context, const InstanceState& state) {
    if (!context.in_kubernetes()) return {};
    const kube::ClusterConfig& cluster = context.client()->config();
    std::set<std::string> identity = object_uids(state);
    identity.insert("cluster:" + sha256_of(cluster.server + "\n" + cluster.ca_pem));
    return {identity.begin(), identity.end()};
}

changes::SystemId identify(Context& context, const InstanceState& state) {
    changes::SystemId id = changes::system_of(state);
    id.context = context.kube_context();
    id.identity = kubernetes_identity(context, state);
    return id;
}

bool matches_named_hosts(const Globals& globals, const changes::Plan& plan) {
    if (!plan.ns.empty()) return false;
    const changes::SystemId system = changes::system_of(plan);
    // A change that began with --host is named after that address, and may belong to any master of its Sentinels.
    const auto named_host = net::parse_host_port(plan.instance, 6379);
    const bool is_named_by_host = named_host && system.servers.contains(changes::server_key(*named_host));
    const bool is_named = globals.master_name == plan.instance || globals.instance == plan.instance;
    const bool may_be_that_master = is_named_by_host || is_named || globals.master_name.empty();
    const auto is_member = [&](const net::HostPort& address) {
        const std::string key = changes::server_key(address);
        // A change through a proxy is named after the proxy, which is none of its servers.
        if (named_host && changes::server_key(*named_host) == key) return true;
        return system.servers.contains(key) || (may_be_that_master && system.sentinels.contains(key));
    };
    return std::ranges::any_of(globals.hosts, is_member) || std::ranges::any_of(globals.sentinels, is_member);
}

}  // namespace redisctl
