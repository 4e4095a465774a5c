// Bitnami's stop hook pauses the master's writes and lets the Sentinels promote a replica. Until the old pod is gone,
// two nodes report the role master. Pure.
#pragma once

#include "model/instance_state.h"

namespace redisctl::rules {

// During such a hand-over, replaces the findings of a split brain with MASTER_HANDING_OVER.
void explain_hand_over(InstanceState& state);

}  // namespace redisctl::rules
