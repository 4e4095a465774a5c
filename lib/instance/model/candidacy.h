// Whether a Sentinel would promote a replica. Shared by `sentinel check` and `doctor` before a master fails, and
// `failover` when it has. Pure. Rule: redis src/sentinel.c sentinelSelectSlave.
#pragma once

#include "model/instance_state.h"
#include "redis/sentinel_memory.h"
#include "redis/sentinel_view.h"

#include <string>

namespace redisctl::model {

// Why the Sentinel would not promote the replica, from its records of both nodes; empty if it could.
std::string why_not_promoted(const redis::SentinelMaster& master, const redis::Remembered& replica);

// A Sentinel counts and promotes replicas with replica-announced no, but does not list them.
inline bool has_hidden_replicas(const redis::SentinelMaster& master, const std::vector<redis::Remembered>& listed) {
    return master.known_replicas > std::ssize(listed);
}

// A replica with priority 0, where all have it and a Sentinel could promote none; else nullptr.
const NodeState* barred_by_priority(const InstanceState& state);

// How long a replica must be silent to count as gone: ten times failover-timeout (half an hour by default), and at
// least ten times down-after-milliseconds. That covers a reboot: Sentinels demote a node that returns as a master only
// if they still know it.
int64_t gone_after_ms(const redis::SentinelMaster& master);

}  // namespace redisctl::model
