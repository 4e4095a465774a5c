// Which changes go ahead beside a replica that was already broken. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "rules/broken_replicas.h"

namespace redisctl::changes {

// A broken replica goes from one fault to the next: it crashes, loads, and loses its link. That neither outdates such a
// plan, nor is it the plan's fault. `before` is the node as it was when the plan was made.
inline bool tolerates_faults_of(const Plan& plan, const NodeState& before) {
    const bool is_planned_switch = plan.kind() == PlanKind::planned_switch;
    if (!is_planned_switch && plan.command != "restart") return false;
    const bool takes_part = before.name == plan.from || before.name == plan.to;
    return !takes_part && !rules::why_not_replicating(before).empty();
}

}  // namespace redisctl::changes
