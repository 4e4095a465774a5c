// A repair that an ACL stops halfway can leave writes blocked. Pure.
#pragma once

#include "changes/plan/check.h"
#include "model/instance_state.h"

#include <vector>

namespace redisctl::heal {

// Adds a failed check if the user may not change this node's role, or may not set and undo its fence.
void check_repair_permissions(const NodeState& node, bool is_fenced, std::vector<changes::Check>& checks);

}  // namespace redisctl::heal
