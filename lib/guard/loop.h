// Watches an instance whose chart gives out the roles at every start, until it is told to stop: pods that come back as
// a second master, or behind one, follow the master again.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/runner/change.h"
#include "changes/runner/documents.h"
#include "changes/runner/observer.h"
#include "session/context.h"

#include <optional>

namespace redisctl::guard {

struct GuardOptions {
    Millis interval{1'000};
    // A master that is dead for so long is replaced; nullopt: nobody is ever promoted.
    std::optional<Millis> failover_after = {};
};

// The observer hears of each attachment, and of each alarm when it begins ("alarm") and ends ("calm"). What refuses the
// guard, or ends it, is in the result. Errors: those of the look.
Result<changes::Ended> keep_guard(Context& context, const GuardOptions& options, changes::ChangeObserver& observer);

}  // namespace redisctl::guard
