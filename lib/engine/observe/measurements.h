// What takes time or new connections: logins between the nodes, the growth of offsets, and latency.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "fleet/fleet.h"
#include "model/instance_state.h"
#include "net/loop.h"

namespace redisctl::observe {

// Latency and the interval of a proxy's health checks. They take up to 21 commands, and matter only for a change.
enum class Timings { skipped, measured };

// Follows read_details(), takes 300 ms, and ends with a new view of each node. Errors: interrupted.
Result<void> measure(net::Loop& loop, fleet::Fleet& fleet, InstanceState& state, Timings timings, Deadline deadline);

// Renews admits_master and admitted_by_master after masters.current was changed. Errors: interrupted.
Result<void> try_logins(fleet::Fleet& fleet, InstanceState& state, Deadline deadline);

}  // namespace redisctl::observe
