// For how long an instance has been without a master, as a guard sees it look after look, and what would end that.
// Pure.
#pragma once

#include "base/time.h"
#include "fleet/node.h"
#include "health/facts.h"
#include "topology/join.h"
#include "topology/picture.h"

#include <optional>

namespace redisctl::guard {

using namespace failover;

class Outage {
  public:
    enum class Way {
        none,      // there is a master, or somebody hears it, or it only keeps us out
        wait,      // it does not answer us, and nobody else says that it is dead
        failover,  // it is dead
        heal,      // all nodes answer, and none is the master
    };

    void see(const fleet::Instance& instance, const topology::Picture& picture, const topology::Answers& answers,
             TimePoint now);
    // What happened meanwhile is not known.
    void forget() { *this = {}; }

    Way way() const { return way_; }
    Millis lasted(TimePoint now) const;

  private:
    Way way_ = Way::none;
    std::optional<TimePoint> since_;
};

}  // namespace redisctl::guard
