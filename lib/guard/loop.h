// Watches an instance until it is interrupted, and moves its master off a Kubernetes node that is being drained. If the
// chart assigns roles at every start, pods that restart as a second master, or as a replica of one, are attached to the
// master again. Beside Sentinels or an operator, the guard leaves failures to them.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "runner/change.h"
#include "runner/documents.h"
#include "runner/observer.h"
#include "session/context.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::guard {

struct GuardOptions {
    Millis interval{1'000};
    // A master that is dead for this long is replaced; nullopt: no node is ever promoted.
    std::optional<Millis> failover_after = {};
    bool ignores_drains = false;
    std::vector<std::string> overrides = {};  // of the checks of an evacuation
    std::string master_service = {};          // beside Sentinels: the Service to keep pointed at their master
};

// Notifies the observer of each attachment, and when an alarm begins ("alarm") and ends ("calm"). The result says why
// the guard was refused or ended. Errors: those of the first poll.
Result<changes::Ended> keep_guard(Context& context, const GuardOptions& options, changes::ChangeObserver& observer);

}  // namespace redisctl::guard
