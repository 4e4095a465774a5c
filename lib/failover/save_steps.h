// What only a replica has, before it is made to follow another master. It sends nothing without a link, so for that
// moment it is a master which takes no writes.
#pragma once

#include "changes/plan/plan.h"
#include "failover/planner.h"
#include "redis/node_view.h"

namespace redisctl::failover {

// Two steps, which are undone until the plan's point of no return: "detach-NODE" and "save-NODE". The replica
// gets its settings back with follow_and_unfence().
void add_saving_of_replica(Plan& plan, const SwitchNode& replica, const redis::NodeView& view,
                           const redis::NodeView& versus, SaveDivergentWrites save);

}  // namespace redisctl::failover
