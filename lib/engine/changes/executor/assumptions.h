// What each kind of action assumes besides its step's own preconditions. The executor verifies it before a step and
// before an undo. Assumptions are not stored, so they also apply to the journals of older versions.
#pragma once

#include "changes/plan/plan.h"

#include <cstdint>

namespace redisctl::changes {

enum class RoleAssumption : uint8_t {
    none,            // the action changes nothing on the instance
    not_superseded,  // no node or Sentinel contradicts the plan
    confirmed,       // as above, and at least one of them has answered
};

struct Assumptions {
    RoleAssumption roles;
    // As an undo, the action removes something that a later step needs for as long as that step is in effect.
    bool later_steps_undone;
};

Assumptions assumptions_of(const Action& action);

}  // namespace redisctl::changes
