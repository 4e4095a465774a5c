#include "restore/eviction_watch.h"

#include "base/hint.h"
#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl {

namespace {

constexpr uint64_t smallest_batch = 16 << 10;

}  // namespace

void EvictionWatch::update(const redis::InfoFields& info) {
    if (const std::optional<int64_t> counter = redis::count_of(info, "evicted_keys")) {
        // CONFIG RESETSTAT sets the counter back.
        if (counter_) evicted_ += *counter >= *counter_ ? *counter - *counter_ : *counter;
        counter_ = counter;
    }
    free_.reset();
    const int64_t limit = redis::count_of(info, "maxmemory").value_or(0);
    if (limit == 0 || redis::text_of(info, "maxmemory_policy") == "noeviction") return;
    const int64_t used = redis::count_of(info, "used_memory").value_or(limit) -
                         redis::count_of(info, "mem_not_counted_for_evict").value_or(0);
    free_ = static_cast<uint64_t>(std::max<int64_t>(0, limit - used));
}

// A compact value can grow 15 times on a master whose settings give it another encoding.
bool EvictionWatch::needs_update() const {
    return free_ && sent_ >= std::max(smallest_batch, *free_ / 32);
}

// The rest of the free memory covers clients, buffers and the overhead of keys.
bool EvictionWatch::has_room_for(uint64_t bytes) const {
    return !free_ || bytes < std::max(smallest_batch, *free_ / 3);
}

Error eviction_error(const std::string& master, int64_t evicted) {
    return {ErrorCode::conflict, fmt::format("{} evicted {} during the restore", master, counted(evicted, "key")),
            "it has reached maxmemory", "raise maxmemory; to see the usage: " + Hint("memory"), keys_evicted};
}

}  // namespace redisctl
