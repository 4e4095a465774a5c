// One replica attached to the master again.
#pragma once

#include "base/result.h"
#include "changes/runner/change.h"
#include "changes/runner/observer.h"
#include "heal/resync_planner.h"
#include "session/context.h"

namespace redisctl::heal {

// `options`: all but its operation and folder, which are filled in. What refuses it is in the result. Errors:
// not_found, for the node; those of the look and of the survey; output's own.
Result<changes::Ended> resync_replica(Context& context, ResyncOptions options, changes::ChangeObserver& observer);

}  // namespace redisctl::heal
