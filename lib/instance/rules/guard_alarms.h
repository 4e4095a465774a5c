// What a guard reports on its Lease. Pure; requires InstanceState::guard.
#pragma once

#include "model/instance_state.h"

#include <string>

namespace redisctl::rules {

inline constexpr const char* failover_not_permitted = "FAILOVER_NOT_PERMITTED";

// Whether the instance is healthy, and the guard has an alarm that a recovery would end.
bool may_have_outdated_alarm(const InstanceState& state);

// Adds GUARD_BLIND, or a GUARD_ALARM for each open alarm that no finding of the state reports already.
void report_guard_alarms(InstanceState& state);

// How to give the guard's Role the present objects of the instance.
std::string renew_guard_values_hint(const InstanceState& state);

}  // namespace redisctl::rules
