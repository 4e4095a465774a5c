// What a change may assume about a replica that is out of order, so that it can go on without that replica. Pure.
#pragma once

#include "model/instance_state.h"

#include <string>

namespace redisctl::rules {

// Whether the error shows that no server runs. A timeout does not: the process may only be cut off from redisctl.
bool is_stopped(const InstanceState& state, const fleet::Node& process, const Error& error);

// Whether the current master has a replication link from this address. A promotion would have closed that link.
bool is_attached_to_master(const InstanceState& state, const fleet::Node& node);

// Why the node is not receiving a master's writes: "is loading its data". Empty if it is, and for a master.
std::string why_not_replicating(const NodeState& node);

// Whether the Sentinel may know the replica without listing it, because of `replica-announced no`.
bool may_be_hidden_from_list(const model::SentinelDetails& sentinel, const NodeState& replica);

// A disconnected replica that points at another address puts the master in doubt. If the only master has a connected
// replica and all of that replica's data, this sets masters.current and masters.agreed without it. Returns whether it
// has set masters.current.
bool disregard_stray_replicas(InstanceState& state);

}  // namespace redisctl::rules
