// Whether a master stops accepting writes by itself when it loses its replicas. Pure.
#pragma once

#include "base/time.h"
#include "model/guard_record.h"
#include "model/instance_state.h"

#include <string>

namespace redisctl::model {

// The node must have a view. Without its settings, it has no known fence.
SelfFence self_fence_of(const InstanceState& state, const NodeState& node);

// How long after its last replica has left a master may still accept writes.
Millis fence_delay(const SelfFence& fence);

// Why the fence would not stop the master if its Kubernetes node were cut off now; empty if it would.
std::string why_not_self_fencing(const InstanceState& state, const std::string& master, const SelfFence& fence);

}  // namespace redisctl::model
