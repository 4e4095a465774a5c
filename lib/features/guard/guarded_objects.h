// The Kubernetes objects of an instance that its guard must be allowed to read or change.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <set>
#include <string>
#include <vector>

namespace redisctl::guard {

struct GuardedObjects {
    std::set<std::string> secrets;  // never empty, which the chart refuses
    // With the next three pods of each StatefulSet. Empty, like the other lists, if a pod has no stable name.
    std::vector<std::string> pods;
    std::set<std::string> services, config_maps, budgets;
};

// Requires observe::Depth::measurements. Errors: why some of them could not be read.
Result<GuardedObjects> guarded_objects(const Context& context, const InstanceState& state);

}  // namespace redisctl::guard
