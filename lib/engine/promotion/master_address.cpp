#include "promotion/master_address.h"

#include "base/text.h"
#include "changes/plan/service_step.h"
#include "changes/plan/steps.h"
#include "model/addresses.h"
#include "model/hardening.h"
#include "model/replication.h"
#include "model/services.h"
#include "promotion/node_address.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace redisctl::failover {

namespace {

net::HostPort configured_master(const NodeState& replica) {
    return {replica.view->master_host, static_cast<uint16_t>(replica.view->master_port.value_or(0))};
}

// Sentinels and operators reconfigure a replica that follows another address than theirs.
bool may_follow_a_service(const InstanceState& state) {
    return state.sentinels.empty() && !state.traits().has_operator() && state.other_system.empty();
}

const kube::Service* followed_master_service(const InstanceState& state, const NodeState& replica) {
    if (!replica.is_replica() || !may_follow_a_service(state)) return nullptr;
    for (const kube::Service* service : model::master_services(state))
        if (model::is_host_of(*service, replica.view->master_host)) return service;
    return nullptr;
}

std::optional<FollowedService> service_to_follow(const InstanceState& state) {
    if (!may_follow_a_service(state)) return std::nullopt;
    if (const std::optional<net::HostPort> start = model::start_master(state))
        return FollowedService{model::first_dns_label(start->host), *start};
    for (const NodeState& node : state.nodes)
        if (const kube::Service* service = followed_master_service(state, node))
            return FollowedService{service->meta.name, configured_master(node)};
    return std::nullopt;
}

// Whether the address that this replica follows will lead to the master and to no other node.
bool follows_own_address(const InstanceState& state, const NodeState& replica, const NodeState& master) {
    if (&replica == &master || !replica.is_replica() || replica.master_node != master.name) return false;
    if (master.pod.empty()) return true;
    const std::string& host = replica.view->master_host;
    if (model::first_dns_label(host) == master.pod)
        return replica.view->link_up == true || master.dns_name.empty() || model::has_dns_name(master, state);
    // Without the list of Services, any other address may be that of one.
    if (!state.services_known && may_follow_a_service(state)) return host == master.address.host;
    return followed_master_service(state, replica) == nullptr;
}

// A name is preferred, because an IP ends with its pod; then a link that works.
std::optional<net::HostPort> address_used_by_replicas(const InstanceState& state, const NodeState& master) {
    const auto rank = [&](const NodeState& replica) {
        const bool is_pod_name = !master.pod.empty() && model::first_dns_label(replica.view->master_host) == master.pod;
        return std::pair(is_pod_name, replica.view->link_up == true);
    };
    const NodeState* best = nullptr;
    for (const NodeState& node : state.nodes)
        if (follows_own_address(state, node, master) && (best == nullptr || rank(node) > rank(*best))) best = &node;
    if (best == nullptr) return std::nullopt;
    return configured_master(*best);
}

std::optional<net::HostPort> address_used_by_sentinels(const InstanceState& state, const NodeState& master) {
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.master && sentinel.master_node == master.name)
            return net::HostPort{sentinel.master->host, static_cast<uint16_t>(sentinel.master->port.value_or(0))};
    return std::nullopt;
}

// The pod's name, spelled like the one that a replica follows now.
std::optional<net::HostPort> name_like_followed_pod(const InstanceState& state, const NodeState& master) {
    const std::string own_domain = master.dns_name.empty() ? "" : master.dns_name.substr(master.pod.size());
    const std::string subdomain = own_domain.substr(0, own_domain.find('.', 1));
    for (const NodeState& node : state.nodes) {
        if (!node.is_replica()) continue;
        const net::HostPort followed = configured_master(node);
        const std::string domain = followed.host.substr(model::first_dns_label(followed.host).size());
        // This also holds if the followed pod is gone.
        const bool is_same_domain = !subdomain.empty() && (domain + ".").starts_with(subdomain + ".");
        if (is_same_domain) return net::HostPort{master.pod + domain, followed.port};
        const NodeState* other = state.node(node.master_node);
        if (other == nullptr || !followed.host.starts_with(other->pod + ".")) continue;
        return net::HostPort{master.dns_name.empty() ? master.pod + domain : master.dns_name, followed.port};
    }
    return std::nullopt;
}

std::optional<net::HostPort> pod_dns_address(const InstanceState& state, const NodeState& master) {
    const bool is_unresolvable = !master.dns_name.empty() && !model::has_dns_name(master, state);
    if (master.pod.empty() || is_unresolvable) return std::nullopt;
    if (std::optional<net::HostPort> name = name_like_followed_pod(state, master)) return name;
    // A replica that is linked to an IP shows that names are not in use, whatever the chart does.
    const bool is_linked_by_ip = master.is_connected_replica() && !model::is_host_name(master.view->master_host);
    if (!state.traits().follows_names || master.dns_name.empty() || is_linked_by_ip) return std::nullopt;
    return net::HostPort{master.dns_name, master.address.port};
}

bool is_remote_name(const std::string& host) {
    return model::is_host_name(host) && !model::is_loopback(host);
}

// If the user and the replica call the present master by one name, the user's names are also valid on the servers.
bool may_use_given_name(const InstanceState& state, const NodeState& replica) {
    const NodeState* present = state.node(state.masters.current);
    if (!replica.pod.empty() || present == nullptr || !is_remote_name(replica.address.host)) return false;
    const std::string& followed = replica.view->master_host;
    return is_remote_name(followed) && lower(followed) == lower(present->address.host);
}

// The servers may be unable to reach the address that redisctl uses (NAT, a tunnel).
net::HostPort listed_or_given_address(const InstanceState& state, const NodeState& node) {
    // The links of a migration can pass through redisctl's relay.
    if (!node.is_replica() || node.name == state.masters.current || !state.other_system.empty()) return node.address;
    net::HostPort address = node.address;
    const redis::AttachedReplica* line = line_of(state, node.name);
    if (line != nullptr && line->port != 0 && !is_listed_via_sidecar(state, node.name))
        address = {line->host, static_cast<uint16_t>(line->port)};
    if (!is_remote_name(address.host) && may_use_given_name(state, node)) address.host = node.address.host;
    return address;
}

// The name that its replicas use may not resolve in the other system's namespace, and no cluster-internal name resolves
// on a plain host.
net::HostPort address_for_other_system(const InstanceState& state, const NodeState& master) {
    const auto name = std::ranges::find(master.aliases, master.dns_name, &net::HostPort::host);
    return name != master.aliases.end() && !state.ns.empty() ? *name : master.address;
}

net::HostPort direct_address(const InstanceState& state, const NodeState& master) {
    if (!state.other_system.empty() && !master.pod.empty()) return address_for_other_system(state, master);
    if (master.terminating || master.worker.is_not_ready) return master.address;
    // The replicas of a replica may use a route that only they have.
    if (!master.is_connected_replica())
        if (std::optional<net::HostPort> used = address_used_by_replicas(state, master)) return *used;
    if (std::optional<net::HostPort> used = address_used_by_sentinels(state, master)) return *used;
    if (std::optional<net::HostPort> name = pod_dns_address(state, master)) return *name;
    return listed_or_given_address(state, master);
}

}  // namespace

MasterAddress address_to_follow(const InstanceState& state, const std::string& master) {
    const size_t index = *state.index_of(master);
    const net::HostPort direct = direct_address(state, state.nodes[index]);
    return {address_for_others(state, index, direct).value_or(direct), service_to_follow(state)};
}

bool follows_master_service(const InstanceState& state, const NodeState& replica) {
    return followed_master_service(state, replica) != nullptr;
}

void add_service_following(const InstanceState& state, const std::vector<std::string>& replicas, changes::Plan& plan) {
    const MasterAddress address = address_to_follow(state, plan.to);
    if (!address.service || replicas.empty()) return;
    changes::add_service_step(plan, {address.service->name, address.service->address, address.direct, replicas});
    changes::Send rewrite;
    for (const std::string& name : replicas)
        if (state.config_stays() && !state.view_of(name)->config_file.empty())
            rewrite.to.push_back({name, {{"CONFIG", "REWRITE"}}});
    if (rewrite.to.empty()) return;
    changes::add_step(plan, "persist-service", "Save the Service's address in the configuration files.", "",
                      std::move(rewrite))
        .essential = false;
}

}  // namespace redisctl::failover
