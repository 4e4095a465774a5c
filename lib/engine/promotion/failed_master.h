// Which node was the master, when none responds as one.
#pragma once

#include "model/instance_state.h"
#include "promotion/switch_options.h"

namespace redisctl::failover {

// Sets masters.current where the roles alone do not show it: the master lost its role, came back empty under a new
// address, or failed together with a replica that had replicas of its own.
void find_failed_master(InstanceState& state, const SwitchOptions& options);

}  // namespace redisctl::failover
