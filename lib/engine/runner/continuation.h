// Decides how an unfinished operation continues, from its journal and the current state of its instance.
#pragma once

#include "base/result.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/journal.h"
#include "model/instance_state.h"

namespace redisctl::changes {

// The plan for `resume` or `abort`. Drops the readings of `recorded` that no longer hold. `starts_at_once`: no prompt
// follows, so a paused master is fenced here already. Errors: refused (TWO_MASTERS).
Result<Plan> plan_to_continue(InstanceClient& client, const InstanceState& state, Recorded& recorded,
                              bool starts_at_once);

// heal closes such an operation, instead of asking the user to resume it.
bool cannot_be_resumed(const Recorded& recorded, const InstanceState& state);

}  // namespace redisctl::changes
