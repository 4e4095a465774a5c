// Whether redisctl may replace the pod of a replica, and the steps that do it. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"

#include <string>

namespace redisctl::failover {

// False if a client or the data would notice more than a replica that is away for some seconds.
bool is_harmless_to_replace(const InstanceState& state, const NodeState& node, const NodeState& master);

// Waits until a new pod has taken the node's place, as a replica of `master`.
changes::Step& add_replacement_wait(changes::Plan& plan, const NodeState& node, const std::string& master);

}  // namespace redisctl::failover
