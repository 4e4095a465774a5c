// Runs a guard until it is interrupted: it takes the guard's Lease, or stands by, and reconciles while it holds it.
#pragma once

#include "base/result.h"
#include "guard/options.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"

namespace redisctl::guard {

// Notifies the observer of each repair, and when an alarm begins ("alarm") and ends ("calm"). The result says why
// the guard was refused or ended. Errors: those of the first poll.
Result<changes::Ended> keep_guard(Context& context, const GuardOptions& options, changes::ChangeObserver& observer);

}  // namespace redisctl::guard
