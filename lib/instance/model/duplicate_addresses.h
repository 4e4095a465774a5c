// A Sentinel identifies a server by its address. If it has two for one process, and that process is the master, it
// takes the second for a stray master and makes it a replica of itself (redis src/sentinel.c, +convert-to-slave).
#pragma once

#include "model/instance_state.h"

#include <set>
#include <string>

namespace redisctl::model {

struct DuplicateAddresses {
    std::set<std::string> all;    // empty unless one Sentinel reaches the node's run ID at several
    std::set<std::string> stale;  // those that the Sentinels would not discover again after a reset
};

DuplicateAddresses duplicate_addresses(const InstanceState& state, const NodeState& node);

}  // namespace redisctl::model
