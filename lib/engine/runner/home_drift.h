// The warning that a failover is not permanent, for scripts. People read it in the notes of the plan.
#pragma once

#include "model/instance_state.h"
#include "session/context.h"

#include <string>

namespace redisctl::changes {

// Records HOME_DRIFT if a restart would take the role from `master`. Otherwise withdraws it, because a rollout moves
// the master away and back. `state` may be from before the promotion.
void record_home_drift(Context& context, const InstanceState& state, const std::string& master);

}  // namespace redisctl::changes
