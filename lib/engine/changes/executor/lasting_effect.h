// What the begun steps leave behind after a rollback. "Rolled back" is reported only if no failed step has an effect.
#pragma once

#include "changes/executor/conditions.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

namespace redisctl::changes {

// Whether the step has an effect that no undo has removed; unknown if it may have one, now or later.
// `is_unanswered`: its request may have arrived. Abandoned commands must have been ended before this call.
Truth has_lasting_effect(InstanceClient& client, const Plan& plan, const Step& step, bool is_unanswered);

// Whether a step that has succeeded has no undo, and its result is still in place.
bool has_outlasted_rollback(InstanceClient& client, const Plan& plan, const Step& step);

}  // namespace redisctl::changes
