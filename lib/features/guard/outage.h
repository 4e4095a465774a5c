// The guard's decision while the recorded master is silent, has restarted, or has lost its role. Pure.
#pragma once

#include "guard/decision.h"
#include "promotion/switch_options.h"

namespace redisctl::guard {

Reconciliation reconcile_outage(const Situation& situation);

// The request for the emergency failover. `steady_now` is the moment of situation.now.
failover::SwitchOptions failover_options(const Situation& situation, const action::FailOver& action,
                                         TimePoint steady_now);

}  // namespace redisctl::guard
