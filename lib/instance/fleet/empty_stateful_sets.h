// StatefulSets that would run Redis, but have no pod: a quota rejects their pods, or they are scaled to zero. Pure.
#pragma once

#include "fleet/inventory.h"
#include "kube/objects.h"

#include <vector>

namespace redisctl::fleet {

// Adds each to the instance that its pods would belong to. Instances without any pod are appended to the inventory.
void add_empty_stateful_sets(Inventory& inventory, const std::vector<kube::StatefulSet>& sets,
                             const std::vector<kube::Service>& services);

}  // namespace redisctl::fleet
