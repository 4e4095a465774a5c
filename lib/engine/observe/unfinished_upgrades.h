// What an upgrade that is not over has left on the StatefulSets of an instance. For `doctor`.
#pragma once

#include "base/finding.h"
#include "fleet/inventory.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <vector>

namespace redisctl::observe {

// UPGRADE_UNFINISHED, one for each such StatefulSet; CONDITION_UNKNOWN for one that could not be read. Asks the API for
// each StatefulSet that owns pods of the instance, all at once.
std::vector<Finding> find_unfinished_upgrades(Context& context, const InstanceState& state);

}  // namespace redisctl::observe
