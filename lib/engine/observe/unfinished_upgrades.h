// What an upgrade that is not over has left on the StatefulSets of an instance.
#pragma once

#include "model/instance_state.h"
#include "rules/upgrade_findings.h"
#include "session/context.h"

namespace redisctl::observe {

// Reads each StatefulSet that owns pods of the instance and may have such an upgrade, all at once.
rules::Rollouts read_unfinished_upgrades(Context& context, const InstanceState& state);

}  // namespace redisctl::observe
