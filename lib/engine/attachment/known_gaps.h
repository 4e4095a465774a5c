// Any automatic failover loses the master's last writes. A replica that had left before them is known to lack more, and
// a volume still has those writes. Pure.
#pragma once

#include "model/guard_record.h"
#include "model/instance_state.h"

namespace redisctl::guard {

// Takes in an observation in which this node is the accepted master. Its nodes must have entries in the record.
void record_gaps(model::GuardRecord& record, const InstanceState& state, const NodeState& master);

// A deleted master accepts writes until its hook ends, and keeps them on its volume. A replica that has stopped too
// since the last poll may have stopped first. Call it at the first poll of an outage, before the entries are updated.
void record_unordered_stops(model::GuardRecord& record, const InstanceState& state);

// A repair can go on for long after its promotion. If that master fails before a poll has seen it, the nodes that had
// not reached it lack its writes. Call it at the same moment.
void record_unseen_writes(model::GuardRecord& record, const InstanceState& state);

// Whether the node was away while the master was seen to accept writes.
bool has_known_gap(const model::GuardRecord& record, const NodeState& node);

// Whether the recorded master's new process has loaded every write that it was seen to accept, and each other node was
// away at that time. No node that returns can then have better data.
bool has_only_complete_copy(const model::GuardRecord& record, const InstanceState& state);

// Marks the nodes whose volumes may have writes that this node lacks. Call it before it is recorded as the master.
void record_replaced_nodes(model::GuardRecord& record, const NodeState& successor);

}  // namespace redisctl::guard
