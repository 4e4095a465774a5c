// The node that `forward` and `cli` relay to: the agreed master, or the node or Sentinel that --node names.
#pragma once

#include "base/result.h"
#include "redis/node_view.h"
#include "session/context.h"

#include <optional>
#include <string_view>

namespace redisctl {

struct ForwardTarget {
    std::optional<fleet::Node> node;  // nullopt: the master is unknown
    redis::Role role = redis::Role::unknown;

    bool is_sentinel() const { return node && node->kind == fleet::NodeKind::sentinel; }
    std::string_view role_word() const { return is_sentinel() ? "sentinel" : redis::role_name(role); }
};

// Fails unless there is such a node.
Result<ForwardTarget> first_forward_target(Context& context);
// nullopt if the instance could not be observed, which says nothing about the node.
std::optional<ForwardTarget> poll_forward_target(Context& context, Millis interval);

}  // namespace redisctl
