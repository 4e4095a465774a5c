// What an upgrade that is not over has left on the StatefulSets of an instance.
#pragma once

#include "model/instance_state.h"
#include "session/context.h"

#include <vector>

namespace redisctl::observe {

// Reads each StatefulSet of the instance that may have such an upgrade, all at once.
std::vector<model::UnfinishedUpgrade> read_unfinished_upgrades(Context& context, const InstanceState& state);

}  // namespace redisctl::observe
