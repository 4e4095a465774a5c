// What a rollout repairs on the pods that it has replaced, and when it must stop waiting for them.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "fleet/fleet.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "runner/observer.h"
#include "runner/task_run.h"
#include "session/context.h"

#include <optional>
#include <string>

namespace redisctl {

// False if every node that answers is a replica, and none of them is connected to a master that does not answer. Also
// false if the master's Services all route to replicas, which is the same outage for their clients.
bool may_have_master(const InstanceState& state);

// How long a rollout waits without a master: Sentinels and operators need time to elect one.
Millis masterless_limit(const InstanceState& state);

// True if no operator assigns the roles, and every Sentinel that answers names this master and runs no failover.
bool may_attach_to(const InstanceState& state, const std::string& master);

// Saves the data of a replica without a link, unless the master is known to have all of it. The replica is a fenced
// master meanwhile, because only a master can send its data. Errors: conflict (DATA_AT_RISK), interrupted.
Result<void> save_unlinked_replica(Context& context, const InstanceState& state, const std::string& node,
                                   const std::string& master);

// Runs `heal` as a step of the rollout. The rollout stops with the returned error in any case, because whatever took
// the master away can do so again.
Error repair_lost_master(Context& context, const InstanceState& state, changes::TaskRun& rollout,
                         changes::ChangeObserver& observer);

}  // namespace redisctl
