// A pod of the Spotahome operator starts as a replica of itself, until the operator's next pass attaches it.
#pragma once

#include "model/instance_state.h"

namespace redisctl::rules {

// Whether the node is in that state, has only just started, and has a master to be attached to.
bool awaits_operator(const InstanceState& state, const NodeState& node);

}  // namespace redisctl::rules
