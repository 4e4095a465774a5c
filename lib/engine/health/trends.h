// Adds the findings of rules/trends to an observation, for `status` and `doctor`.
#pragma once

#include "base/result.h"
#include "observe/roles.h"
#include "session/context.h"

namespace redisctl::health {

// Samples an instance again, up to twice and a second apart, but only while a rule has a suspicion. Set
// Context::reads_stalls before the observation. Errors: interrupted.
Result<void> add_trends(Context& context, Observation& seen);

// The part of add_trends() that needs no further sample, and so no request.
void add_standing_risks(InstanceState& state);

}  // namespace redisctl::health
