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

using topology::NodePicture;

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

bool may_have_master(const topology::Picture& picture) {
    const auto shows_master = [&](const NodePicture& node) {
        if (!node.is_replica()) return node.is_master();
        const NodePicture* followed = picture.node(node.master_node);
        return node.view->link_up == true && (followed == nullptr || !followed->view);
    };
    return std::ranges::any_of(picture.nodes, shows_master) ||
           std::ranges::none_of(picture.nodes, &NodePicture::is_replica);
}

Millis masterless_limit(const topology::Picture& picture) {
    constexpr Millis container_restart{5'000}, election{60'000};
    if (picture.sentinels.empty()) return container_restart;
    int64_t down_after_ms = 0;
    for (const topology::SentinelPicture& sentinel : picture.sentinels)
        if (sentinel.master) down_after_ms = std::max(down_after_ms, sentinel.master->down_after_ms.value_or(0));
    return Millis(down_after_ms) + election;
}

bool may_attach_to(const topology::Picture& picture, const std::string& master) {
    const topology::RolesBy roles_by = picture.traits().roles_by;
    if (roles_by == topology::RolesBy::nobody) return true;
    if (roles_by != topology::RolesBy::sentinels) return false;
    bool is_named = false;
    for (const topology::SentinelPicture& sentinel : picture.sentinels) {
        if (!sentinel.master) continue;
        if (sentinel.master_node != master || redis::has_flag(sentinel.master->flags, "failover_in_progress"))
            return false;
        is_named = true;
    }
    return is_named;
}

net::HostPort replication_address(const fleet::Instance& instance, const topology::Picture& picture,
                                  const std::string& master) {
    for (const topology::SentinelPicture& sentinel : picture.sentinels)
        if (sentinel.master && sentinel.master_node == master)
            return {sentinel.master->host, static_cast<uint16_t>(sentinel.master->port.value_or(0))};
    for (const NodePicture& node : picture.nodes)
        if (node.is_replica() && node.master_node == master && node.view->link_up == true)
            return {node.view->master_host, static_cast<uint16_t>(node.view->master_port.value_or(0))};
    return std::ranges::find(instance.nodes, master, &fleet::Node::name)->address;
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
