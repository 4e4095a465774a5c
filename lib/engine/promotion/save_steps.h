// What only a replica has, before it is made to follow another master. It sends nothing without a link, so for that
// moment it is a master which takes no writes.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "promotion/planner.h"
#include "redis/node_view.h"

#include <string>
#include <vector>

namespace redisctl::failover {

// Two steps, which are undone until the plan's point of no return: "detach-NODE" and "save-NODE". The replica
// gets its settings back with follow_and_unfence().
void add_saving_of_replica(Plan& plan, const SwitchNode& replica, const redis::NodeView& view,
                           const redis::NodeView& versus, SaveDivergentWrites save);

// A disconnected replica resyncs within a second once its master serves replicas again. That endangers those of `saved`
// that follow another running node, and the disconnected replicas of those of `saved`. The target is promoted instead.
std::vector<std::string> replicas_to_stop(const InstanceState& state, const std::string& target,
                                          const std::vector<std::string>& saved);

// The step "stop-replication", which belongs before any other change of a role. The data safeguard withholds its undo
// if that would erase unsaved data.
Step stop_replication_step(const InstanceState& state, const std::vector<std::string>& replicas);

// A save or a resync takes as long as the data needs, and the clients of a replica or a fenced master cannot write
// meanwhile. So they are disconnected first, if the Services lead to the new master for good by then. Call it after
// add_misrouted_clients().
void move_clients_early(const InstanceState& state, Plan& plan);

}  // namespace redisctl::failover
