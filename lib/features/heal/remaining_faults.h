// The critical replication findings that a heal leaves. While there is one, heal does not report success.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <vector>

namespace redisctl::heal {

// Pure. Each error has the finding's code as its reason. A node that is down is no fault of the replication.
std::vector<Error> remaining_faults(const InstanceState& state);

// Observes the instance for some seconds until none is left, because links, Sentinels and endpoints follow a repair
// with a delay. Errors: those of the observation.
Result<std::vector<Error>> await_remaining_faults(Context& context, const InstanceState& before);

}  // namespace redisctl::heal
