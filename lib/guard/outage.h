// Tracks how long an instance has had no master, and what would end the outage. Pure.
#pragma once

#include "base/time.h"
#include "failover/switch_options.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "model/join.h"

#include <optional>

namespace redisctl::guard {

using namespace failover;

class Outage {
  public:
    enum class Remedy {
        none,      // a master exists, a replica still hears it, or it only rejects redisctl
        wait,      // the master does not answer, but no other witness reports it dead
        failover,  // the master is dead
        heal,      // all nodes answer, and none is the master
    };

    void observe(const InstanceState& state, TimePoint now);
    // Call it after a failed poll: the state during the gap is unknown.
    void forget() { *this = {}; }

    Remedy remedy() const { return remedy_; }
    Millis lasted(TimePoint now) const;

  private:
    Remedy remedy_ = Remedy::none;
    std::optional<TimePoint> since_;
};

}  // namespace redisctl::guard
