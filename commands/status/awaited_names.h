// Tells a name that is absent for now from one that does not exist, so that `wait` does not wait for a typo.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <string>

namespace redisctl {

// For an --instance that was not found. False only if the namespace has other instances, and no workload without pods
// has that name. In a namespace without any Redis, the first one may still be on its way.
bool may_instance_appear(Context& context);

// Succeeds if `name` is a node of the instance, or may become one: a StatefulSet specifies that pod, or a silent plain
// host may know it. Errors: not_found.
Result<void> check_awaited_node(Context& context, const InstanceState& state, const std::string& name);

}  // namespace redisctl
