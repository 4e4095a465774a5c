// What only a replica has, before it is made to follow another master. It sends nothing without a link, so for that
// moment it is a master which takes no writes.
#pragma once

#include "changes/plan/plan.h"
#include "failover/planner.h"
#include "redis/node_view.h"

#include <vector>

namespace redisctl::failover {

// Two steps, which are undone until the plan's point of no return: "detach-NODE" and "save-NODE".
void add_saving_of_replica(Plan& plan, const SwitchNode& replica, const redis::NodeView& view,
                           const redis::NodeView& versus, SaveDivergentWrites save);

// REPLICAOF for one that went through these steps: with it the node gets its settings back.
std::vector<Words> follow_after_saving(const SwitchNode& replica, const Words& follow);

}  // namespace redisctl::failover
