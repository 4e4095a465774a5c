// Reports the pods whose StatefulSet has a newer template. Pure.
#pragma once

#include "model/instance_state.h"

namespace redisctl::rules {

// Adds PODS_OUTDATED, which does not affect the health. An unfinished upgrade has a finding of its own.
void add_outdated_pods(InstanceState& state);

}  // namespace redisctl::rules
