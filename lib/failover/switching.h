// The switch of the master, as failover, switchover, promote-replica and return-home make it: look, survey, decide,
// plan, and carry it out.
#pragma once

#include "base/result.h"
#include "changes/runner/change.h"
#include "changes/runner/observer.h"
#include "failover/switch_options.h"
#include "session/context.h"

#include <string>

namespace redisctl {

// `command`: as plan, result and history name it. What refuses the switch is in the result. Errors: usage; those of the
// look; forbidden, where no node lets us ask; output's own.
Result<changes::Ended> switch_master(Context& context, const std::string& command, failover::SwitchOptions options,
                                     changes::ChangeObserver& observer, changes::TaskRun* parent = nullptr);

}  // namespace redisctl
