// `switchover db2:6379` selects the instance of db2, but reads like a request to promote db2.
#pragma once

#include "base/result.h"
#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "session/context.h"

namespace redisctl::changes {

// Fails with a usage error if the plan chooses a master, and the command's argument names a node that the user may
// have meant as that choice, or reads like the name of one.
Result<void> check_instance_argument(const Context& context, const InstanceState& state, const Plan& plan);

}  // namespace redisctl::changes
