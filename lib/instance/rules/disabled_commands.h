// Managed services disable CONFIG and REPLICAOF, so hints that need them would lead nowhere. Pure.
#pragma once

#include "model/instance_state.h"

namespace redisctl::rules {

// Replaces `config set` and `failover` in the findings' hints if no node has the command. Requires Depth::details.
void replace_impossible_hints(InstanceState& state);

}  // namespace redisctl::rules
