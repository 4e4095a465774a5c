#include "model/data_position.h"

#include "redis/keyspace.h"
#include "redis/statistics.h"

#include <string_view>

namespace redisctl::model {

bool has_only_loaded_aof(const redis::NodeView& view) {
    const bool has_had_link = view.link_up == true || view.link_down_seconds || view.applied_offset > 1;
    return view.role == redis::Role::replica && !has_had_link && view.loading != true &&
           redis::info_count(view, "aof_enabled") == 1;
}

std::optional<redis::Position> announced_position(const NodeState& node) {
    constexpr std::string_view prefix = "redisctl-position:";
    if (!node.view || !node.clients || !has_only_loaded_aof(*node.view)) return std::nullopt;
    for (const redis::ConnectedClient& client : *node.clients)
        if (client.name.starts_with(prefix)) return redis::parse_position(client.name.substr(prefix.size()));
    return std::nullopt;
}

redis::Position position_of(const NodeState& node) {
    std::optional<redis::Position> announced = announced_position(node);
    if (!announced || !announced->is_of_files()) return redis::position_of(*node.view);
    announced->keys = redis::keys_without_expiry(*node.view);
    return *announced;
}

}  // namespace redisctl::model
