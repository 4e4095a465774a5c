#include "restore/replica_pace.h"

#include "redis/node_view.h"

#include <utility>

namespace redisctl {

bool ReplicaPace::must_wait(const redis::InfoFields& replication, TimePoint now) {
    constexpr int64_t furthest_behind = 32 << 20;  // half of the default soft client-output-buffer-limit
    constexpr Millis stalled_after{10'000};
    const int64_t written = redis::count_of(replication, "master_repl_offset").value_or(0);
    const auto earlier = std::exchange(first_seen_, {});
    bool is_behind = false;
    for (const redis::AttachedReplica& replica : redis::attached_replicas(replication)) {
        // One that is still loading is online, but has acknowledged nothing.
        const int64_t offset = replica.offset.value_or(0);
        if (offset == 0) continue;
        const auto known = earlier.find(offset);
        const TimePoint since = known == earlier.end() ? now : known->second;
        first_seen_[offset] = since;
        if (written - offset > furthest_behind && now - since < stalled_after) is_behind = true;
    }
    return is_behind;
}

}  // namespace redisctl
