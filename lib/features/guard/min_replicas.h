// The guard's changes of min-replicas-to-write. The caller holds the instance's lock.
#pragma once

#include "changes/lock/lease_lock.h"
#include "model/guard_record.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <cstdint>
#include <string>

namespace redisctl::guard {

Result<void> set_min_replicas(Context& context, const InstanceState& state, const std::string& node, int64_t value);

// Sets it to 0, but only once the record on the guard's Lease says so: a successor must neither rely on that fence nor
// forget to restore it.
Result<void> suspend_fence(Context& context, const InstanceState& state, const std::string& node,
                           model::GuardRecord& record, changes::LeaseLock& lease);

}  // namespace redisctl::guard
