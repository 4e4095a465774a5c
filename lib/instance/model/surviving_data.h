// Which nodes still have the data after a master has failed. Pure. `status`, `failover`, `heal` and `backup` share
// these rules, so that a hint and its command agree.
#pragma once

#include "model/instance_state.h"
#include "redis/node_view.h"

#include <string>
#include <vector>

namespace redisctl::model {

// Whether the replication ID and offset describe the replica's data. They do not after a restart from an AOF.
bool has_replication_history(const redis::NodeView& replica);

// "1000 keys, offset 52011"
std::string describe_data(const redis::NodeView& replica);

// Clients begin to fill an empty master at once, so it need not have zero keys.
bool lacks_most_keys_of(const redis::NodeView& node, const redis::NodeView& other);

// Whether the master's process is younger than the replica's last link.
bool restarted_since_link_loss(const redis::NodeView& master, const redis::NodeView& replica);

// Whether this process has received nothing from a master. False before Redis 7.0, which does not report that.
bool has_never_replicated(const redis::NodeView& view);

// The master has come back without data that the disconnected replica has until its next resync.
bool has_data_that_master_lost(const redis::NodeView& replica, const redis::NodeView& master);

struct EmptiedMaster {
    const NodeState* master = nullptr;  // nullptr: the instance has no such master
    std::vector<const NodeState*> holders = {};
};
// The result points into the state.
EmptiedMaster find_emptied_master(const InstanceState& state);

// The link is up and has not missed a replication ping, at the default period. A link to a hung or unreachable master
// stays up until repl-timeout.
bool has_live_link(const redis::NodeView& replica);

// A master sends its replicas only writes, and a PING every repl-ping-replica-period. So recent traffic proves that it
// runs, but a longer silence proves nothing.
inline constexpr int64_t recent_contact_seconds = 2;
bool has_just_heard_master(const redis::NodeView& replica);

// The unreachable node, or the address, that the replicas have lost; empty if there is none, or it may be running.
std::string find_silent_master(const InstanceState& state);

}  // namespace redisctl::model
