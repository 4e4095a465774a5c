// Replication brought back to one master that all others follow: diagnosed, planned, and carried out where that is
// wanted.
#pragma once

#include "base/result.h"
#include "changes/runner/change.h"
#include "changes/runner/observer.h"
#include "heal/heal_planner.h"
#include "session/context.h"

#include <string>

namespace redisctl::heal {

struct HealRequest {
    HealOptions options;            // all but its operation and folder, which are filled in
    std::string keep;               // the node that stays the master where each has writes of its own; empty: decided
};

struct Healed {
    changes::Ended change;  // nullopt: something is wrong, and to see the plan was all that was wanted
    std::string way_on;  // then: the line that carries it out, or what to do before
};

// Errors: not_found, for a node; those of the look and of the survey; output's own.
Result<Healed> heal(Context& context, const HealRequest& request, changes::ChangeObserver& observer);

}  // namespace redisctl::heal
