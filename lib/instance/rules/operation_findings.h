// The findings about changes that are running or were interrupted. Pure.
#pragma once

#include "model/instance_state.h"

namespace redisctl::rules {

// Reads state.operations. Call it after the other rules: an unfinished change may be the cause of their findings, so it
// comes first, and withdraws the hints that it would refuse.
void add_operation_findings(InstanceState& state);

}  // namespace redisctl::rules
