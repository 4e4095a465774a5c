// Repairing a link destroys data if the replica has writes of its own. Hints and changes share this rule.
#pragma once

#include "model/instance_state.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl {

// The disconnected replicas that may have such writes, unless a change from this machine has saved them or the user has
// discarded them. Asks no server.
std::vector<std::string> replicas_with_unsaved_writes(Context& context, const InstanceState& state);

}  // namespace redisctl
