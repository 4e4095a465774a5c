// What a guard does for an instance. Sentinels and replicas can be added while it runs. Pure.
#pragma once

#include "base/time.h"
#include "model/instance_state.h"

#include <cstdint>
#include <optional>

namespace redisctl::guard {

enum class GuardMode : uint8_t {
    repairs_roles,
    beside_sentinels,  // they elect the master, and correct the roles
    standalone,        // there is nothing to repair or move, so it only raises alarms
};

// nullopt: no guard can work for this deployment type.
std::optional<GuardMode> mode_for(const InstanceState& state);

class ModeTracker {
  public:
    explicit ModeTracker(GuardMode first) : mode_(first) {}

    // Call it after each complete poll.
    void update(const InstanceState& state, TimePoint now);
    GuardMode mode() const { return mode_; }

  private:
    GuardMode mode_;
    std::optional<TimePoint> without_sentinels_since_;
};

}  // namespace redisctl::guard
