// Reports the pods whose StatefulSet has a newer template. Pure.
#pragma once

#include "kube/objects.h"
#include "model/instance_state.h"

#include <span>

namespace redisctl::rules {

// Adds PODS_OUTDATED, which does not affect the health. An unfinished upgrade has a finding of its own.
void add_outdated_pods(InstanceState& state, std::span<const kube::StatefulSet> sets);

}  // namespace redisctl::rules
