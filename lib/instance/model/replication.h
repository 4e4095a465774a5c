// How the master sees its replicas, and what their servers' versions imply.
#pragma once

#include "model/instance_state.h"

#include <cstdint>
#include <optional>
#include <string_view>

namespace redisctl::model {

// The replica's line in the master's INFO. It has the exact address that FAILOVER TO requires. nullptr if there is no
// such line, or it could be another replica's.
const redis::AttachedReplica* line_of(const InstanceState& state, std::string_view replica);

// Whether the master lists this replica under the loopback address of a sidecar proxy, which identifies no pod.
bool is_listed_via_sidecar(const InstanceState& state, std::string_view replica);

// The replica's lag in bytes at both samples; nullopt unless it has the master's history.
struct Gap {
    int64_t earlier = 0, later = 0;
};
std::optional<Gap> gap_of(const InstanceState& state, std::string_view replica);

// According to the replica or to its master.
bool is_in_full_resync(const InstanceState& state, std::string_view replica);

// Whether the master is preparing or sending a full resync for any replica.
bool has_waiting_replica(const redis::NodeView& master);

// Whether the nodes run on several machines, so that a loopback address means another server on each.
bool spans_machines(const InstanceState& state);

// Compares versions such as "7.0.15" and "6.2"; nullopt if either is no version.
std::optional<bool> at_least(std::string_view version, std::string_view other);

// Whether scripts and queued transactions still write although min-replicas-to-write refuses all other writes. They do
// up to 6.0.16 and 6.2.6 (redis src/scripting.c luaRedisGenericCommand).
bool writes_pass_fence(std::string_view version);

}  // namespace redisctl::model
