// What this process has seen of a Lease's renewals. Unlike the times in the Lease, it depends on no other clock.
#pragma once

#include "base/time.h"
#include "kube/lease.h"

namespace redisctl::changes {

struct LeaseSighting {
    TimePoint unchanged_since;  // when this holder and renewal time were first read
    bool is_renewal = false;    // an earlier renewal of the same holder was read before
};

// Call it with every reading of a Lease that another process may hold.
LeaseSighting record_sighting(const kube::Lease& lease);

}  // namespace redisctl::changes
