// What a guard reports on its Lease. Pure; requires InstanceState::guard.
#pragma once

#include "model/instance_state.h"

#include <string>
#include <string_view>

namespace redisctl::rules {

inline constexpr const char* failover_not_permitted = "FAILOVER_NOT_PERMITTED";

// The code under which a guard raises a finding as an alarm. Most findings keep their own.
std::string_view alarm_code_for(std::string_view finding_code);

// Whether the Lease's next renewal could change the findings of a healthy instance: the guard has an alarm that a
// recovery would end, or its Lease looks expired.
bool needs_next_renewal(const InstanceState& state);

// Adds GUARD_STOPPED, GUARD_BLIND, or a GUARD_ALARM for each open alarm that no finding of the state reports already.
void report_guard_alarms(InstanceState& state);

// How to give the guard's Role the present objects of the instance.
std::string renew_guard_values_hint(const InstanceState& state);

}  // namespace redisctl::rules
