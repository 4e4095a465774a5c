// Notices when the master begins to evict keys. Pure.
#pragma once

#include "base/error.h"
#include "redis/info_fields.h"

#include <cstdint>
#include <optional>
#include <string>

namespace redisctl {

class EvictionWatch {
  public:
    // Takes the master's INFO. Evictions count from the first call.
    void update(const redis::InfoFields& info);

    bool can_evict() const { return can_evict_; }
    int64_t evicted() const { return evicted_; }

  private:
    std::optional<int64_t> counter_;
    int64_t evicted_ = 0;
    bool can_evict_ = false;
};

inline constexpr const char* keys_evicted = "KEYS_EVICTED";
Error eviction_error(const std::string& master, int64_t evicted);

}  // namespace redisctl
