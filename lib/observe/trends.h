// Adds the findings of health/trends to an observation, for `status` and `doctor`.
#pragma once

#include "base/result.h"
#include "session/context.h"
#include "session/look.h"

namespace redisctl::observe {

// Samples an instance again, up to twice and a second apart, but only while a rule has a suspicion. Set
// Context::reads_stalls before the observation. Errors: interrupted.
Result<void> add_trends(Context& context, Look& seen);

}  // namespace redisctl::observe
