#include "upgrade/reattach.h"

#include "redis/reply_error.h"
#include "redis/sentinel_view.h"

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

Result<std::vector<redis::Value>> ask_replaced_node(fleet::Fleet& fleet, const fleet::Node& node,
                                                    std::vector<redis::Request> requests) {
    const fleet::Call call{&node, std::move(requests)};
    return std::move(fleet.exec(std::span(&call, 1), Deadline::after(Millis(2'000))).front().replies);
}

Result<void> change_replaced_node(fleet::Fleet& fleet, const fleet::Node& node,
                                  const std::vector<redis::Request>& requests) {
    TRY_ASSIGN(const std::vector<redis::Value> replies, ask_replaced_node(fleet, node, requests));
    for (const redis::Value& reply : replies)
        if (reply.is_error()) return fail(redis::reply_error(reply, requests.front().front()));
    return {};
}

}  // namespace

bool may_have_master(const InstanceState& state) {
    const auto shows_master = [&](const NodeState& node) {
        if (!node.is_replica()) return node.is_master();
        const NodeState* followed = state.node(node.master_node);
        return node.view->link_up == true && (followed == nullptr || !followed->view);
    };
    return std::ranges::any_of(state.nodes, shows_master) || std::ranges::none_of(state.nodes, &NodeState::is_replica);
}

Millis masterless_limit(const InstanceState& state) {
    constexpr Millis container_restart{5'000}, election{60'000};
    if (state.sentinels.empty()) return container_restart;
    int64_t down_after_ms = 0;
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.master) down_after_ms = std::max(down_after_ms, sentinel.master->down_after_ms.value_or(0));
    return Millis(down_after_ms) + election;
}

bool may_attach_to(const InstanceState& state, const std::string& master) {
    const model::RolesBy roles_by = state.traits().roles_by;
    if (roles_by == model::RolesBy::nobody) return true;
    if (roles_by != model::RolesBy::sentinels) return false;
    bool is_named = false;
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.master) continue;
        if (sentinel.master_node != master || redis::is_failing_over(*sentinel.master)) return false;
        is_named = true;
    }
    return is_named;
}

net::HostPort replication_address(const InstanceState& state, const std::string& master) {
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.master && sentinel.master_node == master)
            return {sentinel.master->host, static_cast<uint16_t>(sentinel.master->port.value_or(0))};
    for (const NodeState& node : state.nodes)
        if (node.is_replica() && node.master_node == master && node.view->link_up == true)
            return {node.view->master_host, static_cast<uint16_t>(node.view->master_port.value_or(0))};
    return std::ranges::find(state.nodes, master, &fleet::Node::name)->address;
}

std::optional<ReplicationLogin> read_replication_login(fleet::Fleet& fleet, const fleet::Node& node) {
    const auto replies =
        ask_replaced_node(fleet, node, {{"CONFIG", "GET", "masteruser"}, {"CONFIG", "GET", "masterauth"}});
    if (!replies) return std::nullopt;
    const auto value = [](const redis::Value& reply) {
        return reply.elements.size() == 2 ? reply.elements[1].text : std::string();
    };
    ReplicationLogin login{value(replies->front()), Secret(value(replies->back()))};
    if (login.password.empty()) return std::nullopt;
    return login;
}

Result<void> set_replication_login(fleet::Fleet& fleet, const fleet::Node& node, const ReplicationLogin& login) {
    std::vector<redis::Request> requests{{"CONFIG", "SET", "masterauth", std::string(login.password.reveal())}};
    if (!login.user.empty()) requests.push_back({"CONFIG", "SET", "masteruser", login.user});
    return change_replaced_node(fleet, node, requests);
}

Result<void> repoint_replica(fleet::Fleet& fleet, const fleet::Node& node, const net::HostPort& master) {
    return change_replaced_node(fleet, node, {{"REPLICAOF", master.host, std::to_string(master.port)}});
}

}  // namespace redisctl
