// Completes the inspections, which the diagnosis of links and the comparison of replicas need.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "session/context.h"

namespace redisctl::observe {

// Adds the Sentinels, and each process's commands, certificate and log. `details_read`: when read_details() started.
// It tries no password. Errors: interrupted.
Result<void> inspect(Context& context, InstanceState& state, TimePoint details_read);

}  // namespace redisctl::observe
