// An upgrade that is not over, with the commands that continue it and roll it back. Pure.
#pragma once

#include "model/instance_state.h"

namespace redisctl::rules {

// One finding for each of state.operations->upgrades.
void add_upgrade_findings(InstanceState& state);

}  // namespace redisctl::rules
