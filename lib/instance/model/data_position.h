// Where a node's data stands in its replication history. A server that has loaded an AOF does not know that, so its
// start hook announces it as the name of a connection. Pure.
#pragma once

#include "model/node_state.h"
#include "redis/history.h"

#include <optional>

namespace redisctl::model {

// Whether the server is a replica that has only the AOF which it loaded at its start.
bool has_only_loaded_aof(const redis::NodeView& view);

// nullopt if no start hook is waiting beside that AOF, or the node's clients were not read. The source is `none` if
// the hook knows no position.
std::optional<redis::Position> announced_position(const NodeState& node);

// The node must have a view.
redis::Position position_of(const NodeState& node);

}  // namespace redisctl::model
