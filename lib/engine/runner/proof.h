// The machine-checkable proof that a switch lost nothing, read from the servers afterwards. O is the old master, T the
// new one, and R their common replication history.
//   P1  O and T both had R.
//   P2  O accepted no writes when its last offset N was read.
//   P3  N was final.
//   P4  T had applied exactly N when it was promoted.
//   P5  The history of T continues R.
//   P6  O follows T without a full resync.
//   P7  A key written before the switch exists on T.
// Every acknowledged write is in O's stream up to N, and T has that stream, so nothing was lost. Not covered: writable
// replicas, redis.set_repl in scripts, and module writes that are not replicated.
// The offsets come from second_repl_offset in INFO, the first byte that is not shared with replid2. T freezes it when
// it is promoted (redis src/replication.c shiftReplicationId), and O when it continues under T's new ID
// (slaveTryPartialResynchronization).
#pragma once

#include "changes/executor/actions.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace redisctl::changes {

// none: the replica was not seen to follow. unknown: it follows, but the kind of resync cannot be determined.
enum class Resync { none, partial, full, unknown };

struct Proof {
    std::optional<bool> same_history, fenced_at_reading, final_offset_frozen, applied_all, history_continues,
        old_rejoined, probe_kept;                         // P1 … P7; nullopt: could not be read
    std::optional<int64_t> final_offset, applied_offset;  // N, and the offset that T had applied
    std::map<std::string, Resync> resyncs;                // by replica, the old master included

    // All of P1–P5 hold: nothing was lost. nullopt when one of them is unknown.
    std::optional<bool> nothing_lost() const;
    // The bytes of the old master's stream that were lost; nullopt if unknown.
    std::optional<int64_t> lost_bytes() const;
};

// Reads O, T and the other replicas once more.
Proof prove(InstanceClient& client, const Plan& plan, const Readings& readings);

// How each replica that the plan waits for synchronized, from the counters of `plan.to` since the baseline.
std::map<std::string, Resync> resyncs_since(InstanceClient& client, const Plan& plan);

nlohmann::ordered_json to_json(const Proof& proof);
std::string_view resync_name(Resync resync);

}  // namespace redisctl::changes
