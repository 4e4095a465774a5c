// The open alarms of the instances' guards, as findings.
#pragma once

#include "model/instance_state.h"
#include "session/context.h"

#include <vector>

namespace redisctl::health {

// Requires InstanceState::guard. Takes up to 4 s if a guard seems dead, or may not have seen a recovery yet.
void add_guard_alarms(Context& context, std::vector<InstanceState>& instances);

}  // namespace redisctl::health
