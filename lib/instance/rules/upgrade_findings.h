// An upgrade that is not over, with the commands that continue it and roll it back. Pure.
#pragma once

#include "base/finding.h"
#include "base/result.h"
#include "kube/rollout.h"
#include "model/instance_state.h"

#include <map>
#include <string>
#include <vector>

namespace redisctl::rules {

using Rollouts = std::map<std::string, Result<kube::Rollout>>;  // by StatefulSet

// One finding for each StatefulSet that has such an upgrade, or could not be read.
std::vector<Finding> find_unfinished_upgrades(const InstanceState& state, const Rollouts& rollouts);

}  // namespace redisctl::rules
