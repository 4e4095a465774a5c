// Runs a ReplicaRecovery, as a change of its own before a failover or a repair. That is planned afterwards, because
// its target depends on what the recovered replicas show.
#pragma once

#include "recovery/replica_recovery.h"
#include "runner/change.h"
#include "session/context.h"

namespace redisctl::failover {

// `failover`: the change that needs it. The result is that of the recovery.
Result<changes::Ended> recover_replicas(Context& context, const changes::Change& failover,
                                        changes::ChangeObserver& observer, const InstanceState& state,
                                        const ReplicaRecovery& recovery);

}  // namespace redisctl::failover
