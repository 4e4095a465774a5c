// Gives the instance's replication login to the nodes that a plan attaches and that have none. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"

namespace redisctl::failover {

// Call it when the plan has all its steps that attach a node to plan.to.
void add_replication_logins(const InstanceState& state, changes::Plan& plan);

}  // namespace redisctl::failover
