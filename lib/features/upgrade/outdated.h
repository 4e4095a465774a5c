// `restart --outdated`: finds out whether any pod runs an older template, also right after the template was changed.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "model/instance_state.h"
#include "session/context.h"

namespace redisctl {

// The instance, with NodeState::outdated set from templates that their controllers have processed. A pipeline calls
// this moments after its apply, when an operator or the StatefulSet controller may not have reacted yet.
// Errors: those of the observation and the API; refused, if a controller has not reacted within `timeout`.
Result<InstanceState> observe_outdated_pods(Context& context, Millis timeout);

}  // namespace redisctl
