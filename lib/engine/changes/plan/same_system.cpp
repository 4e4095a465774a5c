#include "changes/plan/same_system.h"

#include "base/text.h"
#include "model/addresses.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::changes {

namespace {

std::string key_of(const std::string& name) {
    const auto address = net::parse_host_port(name, 0);
    return address && address->port != 0 ? server_key(*address) : name;
}

std::set<std::string> keys_of(const auto& nodes) {
    std::set<std::string> keys;
    for (const fleet::Node& node : nodes) {
        keys.insert(key_of(node.name));
        keys.insert(server_key(node.address));
        for (const net::HostPort& alias : node.aliases) keys.insert(server_key(alias));
    }
    return keys;
}

bool share_a_key(const std::set<std::string>& a, const std::set<std::string>& b) {
    return std::ranges::any_of(a, [&](const std::string& key) { return b.contains(key); });
}

bool has_only_a_name(const SystemId& id) {
    return id.servers.empty() && id.sentinels.empty();
}

// An instance is named after its master unless the user chose another name.
const std::string& master_name_of(const SystemId& id) {
    return id.master_name.empty() ? id.instance : id.master_name;
}

// kubeadm and k3s give the context of every cluster the same name, so that name counts only for older journals.
bool same_cluster(const SystemId& a, const SystemId& b) {
    if (share_a_key(a.run_ids, b.run_ids)) return true;
    if (!a.identity.empty() && !b.identity.empty())
        return std::ranges::find_first_of(a.identity, b.identity) != a.identity.end();
    return a.context.empty() || b.context.empty() || a.context == b.context;
}

}  // namespace

std::string server_key(const net::HostPort& address) {
    return model::is_loopback(address.host) ? fmt::format("localhost:{}", address.port)
                                            : lower(net::to_string(address));
}

SystemId system_of(const Plan& plan) {
    SystemId id{plan.context, plan.ns, plan.instance, {}};
    const auto add = [&](const std::string& name) {
        if (!name.empty()) id.servers.insert(key_of(name));
    };
    for (const std::string& name : {plan.from, plan.to, plan.replica, plan.master}) add(name);
    for (const std::string& name : plan.others) add(name);
    for (const std::string& name : plan.sentinels) id.sentinels.insert(key_of(name));
    for (const auto& [node, addresses] : plan.addresses)
        for (const std::string& address : addresses) add(address);
    for (const auto& [node, run_id] : plan.baseline.run_ids)
        if (!run_id.empty()) id.run_ids.insert(run_id);
    id.identity = plan.identity;
    return id;
}

SystemId system_of(const InstanceState& state) {
    SystemId id{"", state.ns, state.name, keys_of(state.nodes), keys_of(state.sentinels)};
    for (const NodeState& node : state.nodes)
        if (node.view && !node.view->run_id.empty()) id.run_ids.insert(node.view->run_id);
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.master) id.master_name = sentinel.master->name;
    return id;
}

bool same_system(const SystemId& a, const SystemId& b) {
    if (!a.ns.empty() || !b.ns.empty()) return a.ns == b.ns && a.instance == b.instance && same_cluster(a, b);
    if (share_a_key(a.servers, b.servers) || share_a_key(a.run_ids, b.run_ids)) return true;
    const bool same_name = a.instance == b.instance;
    if (has_only_a_name(a) || has_only_a_name(b)) return same_name;
    // Sentinels that monitor nothing, as after a migration, have no master's name to compare.
    const bool only_sentinels = a.servers.empty() || b.servers.empty();
    const bool same_master = same_name && master_name_of(a) == master_name_of(b);
    return share_a_key(a.sentinels, b.sentinels) && (same_master || only_sentinels);
}

}  // namespace redisctl::changes
