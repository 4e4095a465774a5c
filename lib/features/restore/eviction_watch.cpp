#include "restore/eviction_watch.h"

#include "base/hint.h"
#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl {

void EvictionWatch::update(const redis::InfoFields& info) {
    if (const std::optional<int64_t> counter = redis::count_of(info, "evicted_keys")) {
        // CONFIG RESETSTAT sets the counter back.
        if (counter_) evicted_ += *counter >= *counter_ ? *counter - *counter_ : *counter;
        counter_ = counter;
    }
    allowance_.reset();
    const int64_t limit = redis::count_of(info, "maxmemory").value_or(0);
    if (limit == 0 || redis::text_of(info, "maxmemory_policy") == "noeviction") return;
    const int64_t used = redis::count_of(info, "used_memory").value_or(limit) -
                         redis::count_of(info, "mem_not_counted_for_evict").value_or(0);
    // The rest of the free memory covers clients, buffers and the error of the estimate.
    constexpr int64_t smallest_allowance = 32 << 10;
    allowance_ = static_cast<uint64_t>(std::max(smallest_allowance, (limit - used) / 3));
}

Error eviction_error(const std::string& master, int64_t evicted) {
    return {ErrorCode::conflict, fmt::format("{} evicted {} during the restore", master, counted(evicted, "key")),
            "it has reached maxmemory", "raise maxmemory; to see the usage: " + Hint("memory"), keys_evicted};
}

}  // namespace redisctl
