// How much data a master and the nodes that replicate it can take: on each node, the smaller of maxmemory and its
// container's limit, less a reserve for the application. Pure.
#pragma once

#include "base/error.h"
#include "base/hint.h"
#include "changes/plan/check.h"
#include "redis/info_fields.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::changes {

// The reason of the error when a change stops for memory.
inline constexpr const char* memory_limit_reached = "MEMORY_LIMIT";

// What one INFO says, in bytes.
struct MemoryUsage {
    int64_t maxmemory = 0;  // 0: none
    std::string policy = {};
    int64_t allocated = 0;
    int64_t counted = 0;  // the part that counts against maxmemory
    int64_t data = 0;     // the part that is not buffers, which a replica needs too
    int64_t resident = 0;
    int64_t table_growth = 0;  // allocated at once, when nearly full hash tables of keys double
    bool is_forking = false, is_freeing = false;
};
std::optional<MemoryUsage> memory_usage_of(const redis::InfoFields& info);

struct NodeMemory {
    std::string name;
    std::optional<int64_t> container_limit = {};
    std::string why_limit_unknown = {};  // the pod could not be read
    std::optional<MemoryUsage> usage = {};
    // Before the change. A node that was already nearly full may use half of what it had left.
    std::optional<MemoryUsage> initial = {};
    Hint::Words target_flags = {};  // for hints, if it is not of the command's target
};

struct MemoryNeed {
    int64_t data = 0;            // is added
    int64_t payload = 0;         // of the largest command, which is in several buffers for a moment
    bool deletes_first = false;  // all present data
};

struct MemoryShortage {
    enum class Cause : uint8_t {
        data,     // will not pass
        buffers,  // may pass: buffers drain, and the allocator returns free pages
        freeing,  // deleted keys are being freed in the background
        fork,     // writes during a save or an AOF rewrite could double the usage
    };
    Cause cause;
    Error error;
};

struct MemoryBudget {
    // The first node is the master. Each of the others will hold at least as much data as it does.
    std::vector<NodeMemory> nodes;
    bool writes_to_master = true;  // false in a migration: the master's own limits do not matter
    // With --override. Containers' limits always apply to the actual usage, because the kernel would kill the server.
    bool is_overridden = false;

    bool is_limited() const { return free_bytes().has_value(); }
    bool is_limited(size_t node) const;
    // Up to the nearest limit, reserve included; nullopt without limits.
    std::optional<int64_t> free_bytes() const;

    // Before a change: about the limit that leaves the least room. It can be overridden.
    Check check(std::string name, const MemoryNeed& need) const;
    // During a change: why `next` must not be written now.
    std::optional<MemoryShortage> shortage(const MemoryNeed& next) const;
};

}  // namespace redisctl::changes
