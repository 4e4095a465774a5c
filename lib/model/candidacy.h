// Would a Sentinel promote this replica? One rule for whoever asks: `sentinel check` and `doctor` before a master dies,
// `failover` when it has. Pure. Rule: redis src/sentinel.c sentinelSelectSlave.
#pragma once

#include "model/instance_state.h"
#include "redis/sentinel_memory.h"
#include "redis/sentinel_view.h"

#include <string>

namespace redisctl::model {

// Why not, by what it remembers of the master and of the replica; empty: it could.
std::string why_not_promoted(const redis::SentinelMaster& master, const redis::Remembered& replica);

// A Sentinel counts and promotes replicas with replica-announced no, but does not list them.
inline bool has_hidden_replicas(const redis::SentinelMaster& master, const std::vector<redis::Remembered>& listed) {
    return master.known_replicas > std::ssize(listed);
}

// A replica with priority 0, where all have it and a Sentinel could promote none; else nullptr.
const NodeState* barred_by_priority(const InstanceState& state);

// For so long a replica must be silent before it counts as gone: ten times failover-timeout, half an hour by default,
// and ten times down-after-milliseconds at least. A machine is back by then, and what is back as a master has to be
// remembered, or nobody makes it follow.
int64_t gone_after_ms(const redis::SentinelMaster& master);

}  // namespace redisctl::model
