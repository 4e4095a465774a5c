// Whether a master restarted empty, and erased keys on its replica. No server records how many keys a full resync has
// replaced, so the evidence is in the counters of the replica, which has outlived the restart. Pure.
#pragma once

#include "redis/info_fields.h"

namespace redisctl::model {

// Both arguments are INFO ALL. Traffic alone is no evidence: a drained queue or a pub/sub server has no keys to lose.
bool has_erased_replica(const redis::InfoFields& master, const redis::InfoFields& replica);

}  // namespace redisctl::model
