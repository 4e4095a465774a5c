// Runs a ReplicaRecovery, as a change of its own before the failover. The failover is planned afterwards, because its
// target and its mode depend on what the recovered replicas show.
#pragma once

#include "failover/replica_recovery.h"
#include "runner/change.h"
#include "session/context.h"

namespace redisctl::failover {

// `failover`: the change that needs it. The result is that of the recovery.
Result<changes::Ended> recover_replicas(Context& context, const changes::Change& failover,
                                        changes::ChangeObserver& observer, const InstanceState& state,
                                        const ReplicaRecovery& recovery);

}  // namespace redisctl::failover
