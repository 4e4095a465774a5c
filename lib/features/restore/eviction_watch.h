// Notices when the master begins to evict keys, and limits what a restore may send before it asks again. Pure.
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
    void add_sent(uint64_t memory) { sent_ += memory; }

    // The keys that were sent may have filled the master, so the next one must wait for an update.
    bool needs_update() const;
    // After an update that followed all sent keys.
    void reset_sent() { sent_ = 0; }

    // For commands that are sent without further updates.
    bool has_room_for(uint64_t bytes) const;

    bool can_evict() const { return free_.has_value(); }
    int64_t evicted() const { return evicted_; }

  private:
    std::optional<int64_t> counter_;
    int64_t evicted_ = 0;
    std::optional<uint64_t> free_;
    uint64_t sent_ = 0;
};

inline constexpr const char* keys_evicted = "KEYS_EVICTED";
Error eviction_error(const std::string& master, int64_t evicted);

}  // namespace redisctl
