#include "restore/eviction_watch.h"

#include "base/hint.h"
#include "base/text.h"

#include <fmt/core.h>

namespace redisctl {

void EvictionWatch::update(const redis::InfoFields& info) {
    if (const std::optional<int64_t> counter = redis::count_of(info, "evicted_keys")) {
        // CONFIG RESETSTAT sets the counter back.
        if (counter_) evicted_ += *counter >= *counter_ ? *counter - *counter_ : *counter;
        counter_ = counter;
    }
    can_evict_ = redis::count_of(info, "maxmemory") > 0 && redis::text_of(info, "maxmemory_policy") != "noeviction";
}

Error eviction_error(const std::string& master, int64_t evicted) {
    return {ErrorCode::conflict, fmt::format("{} evicted {} during the restore", master, counted(evicted, "key")),
            "it has reached maxmemory", "raise maxmemory; to see the usage: " + Hint("memory"), keys_evicted};
}

}  // namespace redisctl
