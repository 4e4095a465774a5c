// Decides when a restore waits for replicas. A master drops one that falls too far behind, which costs a full resync.
#pragma once

#include "base/time.h"
#include "redis/info_fields.h"

#include <cstdint>
#include <map>

namespace redisctl {

class ReplicaPace {
  public:
    // Takes the master's INFO replication. Only a replica that applies writes is worth waiting for.
    bool must_wait(const redis::InfoFields& replication, TimePoint now);

  private:
    // By acknowledged offset, because replicas behind NAT share an address.
    std::map<int64_t, TimePoint> first_seen_;
};

}  // namespace redisctl
