// The finding about a master that restarted empty, and whose replicas have copied that. Pure.
#pragma once

#include "model/instance_state.h"

namespace redisctl::rules {

void report_lost_data(InstanceState& state, const NodeState& master);

}  // namespace redisctl::rules
