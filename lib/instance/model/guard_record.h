// What a guard must remember between two observations. It is stored on the guard's Lease (observe/guard_presence), so
// that a successor decides like its predecessor.
#pragma once

#include "base/time.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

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

// A node as it was when it last responded.
struct RecordedNode {
    std::string run_id;  // empty for a deposed master, which counts as restarted when it returns
    std::string pod_uid;
    bool was_master = false;  // and has not been a linked replica since
    std::optional<WallTime> linked_at;
    SelfFence fence;
    bool has_gap = false;  // it was not linked when the master last accepted writes
    // Its min-replicas-to-write, and whether a failover or the guard has set a lower value since.
    int64_t required_replicas = 0;
    bool is_lowered = false;
    // It may have had writes that the next master lacks. Set until the guard knows whether its start hook saved them.
    std::optional<WallTime> replaced_at;
    bool was_cut_off = false;  // from that master, so even after a clean shutdown it can be ahead

    bool operator==(const RecordedNode&) const = default;
};

struct GuardRecord {
    // The process that the other nodes must follow; empty while it is unknown.
    std::string master, master_run_id;
    std::map<std::string, RecordedNode> nodes;
    // How far the master's history went when it was last seen to accept writes; empty if it never was.
    std::string written_replid;
    int64_t written_offset = 0;
    std::optional<WallTime> observed_at;  // the last complete observation
    std::optional<WallTime> outage_since;
    // Repairs of Services and labels that followed each other closely.
    int64_t route_repairs = 0;
    std::optional<WallTime> route_repaired_at;
    bool has_abandoned_change = false;    // `heal` has yet to do the rest of it
    std::optional<WallTime> api_down_at;  // when a guard last found the API server unavailable

    // About the guard that has written the record, for `doctor` and `evacuate`.
    std::string holder;
    Millis interval{0};
    std::optional<Millis> failover_after;
    std::string blind_because;  // why its latest poll failed; empty if it did not

    bool operator==(const GuardRecord&) const = default;
};

struct GuardLease {
    bool is_held = false;
    std::optional<GuardRecord> record;  // only if the holder has written it
    WallTime renewed_at = {};           // by the guard's clock, like the times in its record
};

}  // namespace redisctl::model
