// The check of `migrate finish` that no client still depends on the old instance's Sentinels.
#pragma once

#include "base/result.h"
#include "changes/plan/check.h"
#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl::migrate {

// `monitors` are the Sentinels that will stop reporting a master. Takes up to 2 s.
// Errors: usage (--override), interrupted.
Result<std::vector<changes::Check>> check_sentinel_clients(Context& context, const InstanceState& state,
                                                           const std::vector<changes::Monitor>& monitors,
                                                           const std::vector<std::string>& overrides);

}  // namespace redisctl::migrate
