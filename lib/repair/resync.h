// One replica attached to the master again.
#pragma once

#include "base/result.h"
#include "changes/change.h"
#include "changes/observer.h"
#include "repair/resync_planner.h"
#include "session/context.h"

namespace redisctl {

// `options`: all but its operation and folder, which are filled in. What refuses it is in the result. Errors:
// not_found, for the node; those of the look and of the survey; output's own.
Result<Ended> resync_replica(Context& context, failover::ResyncOptions options, ChangeObserver& observer);

}  // namespace redisctl
