// The data safeguard for tasks that delete a pod or attach a replica. Plans get it from the executor.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <string>

namespace redisctl::changes {

// Compares the node with the master of `state`, just before its data is replaced.
// Errors: conflict (DATA_AT_RISK).
Result<void> check_data_replacement(Context& context, const InstanceState& state, const std::string& node);

}  // namespace redisctl::changes
