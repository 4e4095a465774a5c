// The finding about a master that restarted empty, and whose replicas have copied that. Pure.
#pragma once

#include "model/instance_state.h"
#include "model/lost_writes.h"

namespace redisctl::rules {

void report_lost_data(InstanceState& state, const NodeState& master);

// WRITES_LOST on plain hosts, where only a journal shows the failover that a restart has undone.
void report_reverted_failover(InstanceState& state, const model::LostWrites& loss);

}  // namespace redisctl::rules
