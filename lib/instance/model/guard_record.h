// What a guard must remember between two observations. It is stored on the guard's Lease (observe/guard_presence), so
// that a successor decides like its predecessor.
#pragma once

#include "base/time.h"
#include "model/lost_writes.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::model {

// Guards on other machines read these times. They decide when to act, but never whether a master is fenced.
using WallTime = std::chrono::sys_time<Millis>;

inline WallTime wall_clock_now() {
    return std::chrono::floor<Millis>(std::chrono::system_clock::now());
}

// min-replicas-to-write and min-replicas-max-lag, which make a master without replicas refuse writes.
struct SelfFence {
    int64_t min_replicas = 0;  // 0: there is no fence, or it is unknown
    int64_t max_lag_seconds = 0;
    int64_t outside_replicas = 0;  // connected, but no nodes of the instance, such as a recorder

    bool operator==(const SelfFence&) const = default;
};

// The master's data at the last poll in which it accepted writes, or else at its promotion.
struct MasterData {
    std::string node, run_id, replid;
    WallTime seen_at = {};
    int64_t offset = 0;
    int64_t written_offset = 0;  // at the last poll that showed a change; pings advance the offset too
    int64_t keys = 0, keys_without_expiry = 0;
    std::optional<int64_t> unsaved_changes = {};  // since its last RDB
    std::optional<int64_t> aof_size = {};         // nullopt without an AOF
    bool has_stepped_down = false;                // the process was seen as a replica since, as in a planned failover

    bool operator==(const MasterData&) const = default;
};

struct PolledOffset {
    WallTime at = {};
    int64_t offset = 0;

    bool operator==(const PolledOffset&) const = default;
};

// A node's AOF at the last poll in which the node knew its offset.
struct RecordedAof {
    std::string run_id, pod_uid, replid;
    int64_t offset = 0, size = 0, keys_without_expiry = 0;
    int64_t unlogged_bytes = 0;  // replicated since the poll before, but not written to the AOF, such as PUBLISH
    bool is_being_rewritten = false;

    bool operator==(const RecordedAof&) const = default;
};

// What the successor of a master had when it took over. The old master is compared with this when it returns.
struct Succession {
    std::optional<int64_t> keys_without_expiry = {};
    std::optional<int64_t> aof_size = {};  // of the old master's AOF, if it ends at the successor's offset
    bool is_loss = false;                  // the successor is already known to lack writes

    bool operator==(const Succession&) const = default;
};

// The restarts of the master's container that followed each other closely.
struct Restarts {
    int64_t count = 0;
    std::string run_id = {};  // of the latest
    std::optional<WallTime> at = {};

    bool operator==(const Restarts&) const = default;
};

// A node as it was when it last responded.
struct RecordedNode {
    std::string run_id;  // empty for a deposed master, which counts as restarted when it returns
    std::string pod_uid;
    std::optional<WallTime> linked_at;
    std::optional<int64_t> left_at_offset;  // the master's offset when it was first seen without its link
    SelfFence fence;
    int64_t required_replicas = 0;  // its min-replicas-to-write
    // It may have had writes that the next master lacks. Set until the guard knows whether its start hook saved them.
    std::optional<WallTime> replaced_at;
    std::optional<Succession> succession;
    std::optional<RecordedAof> aof;
    std::optional<WallTime> refused_writes_at;  // when it last did so as the master, because it could not save
    bool was_master = false;                    // and has not been a linked replica since
    bool has_gap = false;         // it was not linked, or was far behind, when the master last accepted writes
    bool is_lowered = false;      // a failover or the guard has set a lower value than required_replicas
    bool was_cut_off = false;     // from the next master, so even after a clean shutdown it can be ahead
    bool has_older_copy = false;  // the master is proven to have all its writes

    bool operator==(const RecordedNode&) const = default;
};

// An open alarm, as the guard has logged it.
struct RecordedAlarm {
    std::string subject, code, message, advice;

    bool operator==(const RecordedAlarm&) const = default;
};

struct GuardRecord {
    // The process that the other nodes must follow; empty while it is unknown.
    std::string master, master_run_id, master_pod_uid;
    std::map<std::string, RecordedNode> nodes;
    // How far the master's history went when it was last seen to accept writes; empty if it never was.
    std::string written_replid;
    int64_t written_offset = 0;
    std::vector<PolledOffset> recent_offsets;  // earlier values of written_offset, the oldest first
    std::optional<MasterData> master_data;     // its successor is compared with this
    std::vector<LostWrites> unreported_losses;
    std::optional<WallTime> observed_at;  // the last complete observation
    std::optional<WallTime> outage_since;
    std::optional<WallTime> loading_at;          // when the master was last seen loading its data, in this outage
    std::optional<WallTime> other_master_since;  // in this outage, a master that the guard has not accepted
    Restarts restarts;
    std::optional<WallTime> cannot_save_since;  // the master replies MISCONF
    std::optional<WallTime> stale_endpoints_since;
    // Repairs of Services and labels that followed each other closely.
    int64_t route_repairs = 0;
    std::optional<WallTime> route_repaired_at;
    bool has_abandoned_change = false;    // `heal` has yet to do the rest of it
    std::optional<WallTime> api_down_at;  // when a guard last found the API server unavailable

    // About the guard that has written the record, for the commands that report on it.
    std::string holder;
    Millis interval{0};
    std::optional<Millis> failover_after;
    std::string blind_because;                    // why its latest poll failed; empty if it did not
    std::optional<WallTime> beside_master_since;  // every active guard since then has run on the master's worker
    std::string guard_namespace, guard_pod;       // only while it does
    std::vector<RecordedAlarm> alarms;
    bool misses_cordons = false;              // it should handle drains, but may not read the Kubernetes nodes
    std::vector<std::string> permitted_pods;  // that its Role names; empty if it may change all, or that is unknown

    bool operator==(const GuardRecord&) const = default;
};

struct GuardLease {
    bool is_held = false;
    std::optional<GuardRecord> record;  // only if the holder has written it
    WallTime renewed_at = {};           // by the guard's clock, like the times in its record; zero without a Lease
    // If it is not held: what the last guard wrote, and whether that guard ended without releasing the Lease.
    std::optional<GuardRecord> last_record = {};
    bool has_expired = false;
    std::string name = {};

    const std::optional<GuardRecord>& newest_record() const { return is_held ? record : last_record; }
};

}  // namespace redisctl::model
