// The memory of the new instance, which must hold the old master's data on each of its nodes.
#pragma once

#include "changes/plan/check.h"
#include "migrate/sides.h"
#include "runner/change.h"
#include "runner/memory_watch.h"
#include "runner/observer.h"
#include "session/context.h"

#include <functional>
#include <optional>
#include <vector>

namespace redisctl::migrate {

// Its nodes are the source, the target, and the target's replicas. `state` must outlive it.
changes::MemoryWatch watch_target_memory(Context& context, const InstanceState& state, const Sides& sides);

// Completes the check `maxmemory`, which compares only the two masters' settings, with the rest of the budget.
// `state`: with the settings that the target will have.
void check_target_memory(const changes::MemoryBudget& budget, const InstanceState& state, const Sides& sides,
                         std::vector<changes::Check>& checks);

// MEMORY_LIMIT if the kernel has killed the target's container since `state` was read.
std::optional<Error> target_was_killed(Context& context, const InstanceState& state, const Sides& sides);

// If `started` has attached the target and then ended with MEMORY_LIMIT, the copy is cancelled before it kills the
// target. If the copy still runs afterwards, the error begins its hint with `cancel_hint`.
// Errors: those of the observer.
Result<void> cancel_if_out_of_memory(changes::OperationResult& started,
                                     const std::function<Result<changes::Ended>()>& cancel, const Hint& cancel_hint,
                                     changes::ChangeObserver& observer);

}  // namespace redisctl::migrate
