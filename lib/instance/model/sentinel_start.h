// What the Sentinels know when their pods start, as far as the pods' specs show it. Pure.
#pragma once

#include "model/instance_state.h"

namespace redisctl::model {

// True if each Sentinel's pod writes a new configuration file without asking who the master is. One such Sentinel
// learns the master from the others. False if a script file or an operator may do better.
bool sentinels_start_with_fixed_master(const InstanceState& state);

}  // namespace redisctl::model
