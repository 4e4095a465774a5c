// Decides who the master is, in each sense of model::Masters.
#pragma once

#include "model/graph.h"
#include "model/instance_state.h"

namespace redisctl::model {

// Requires the witnesses, and master_node of each node and Sentinel.
Masters find_masters(const InstanceState& state, const Graph& graph);

// Under Sentinels, a restart can turn the master into a replica while the others still follow it. If there is no
// current master and exactly one such node, this makes it the current one and sets lost_role.
void find_lost_master(InstanceState& state);

}  // namespace redisctl::model
