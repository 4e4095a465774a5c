// Pods that run no Redis but are part of an instance: proxies, and whatever else its chart installed.
#pragma once

#include "fleet/inventory.h"

#include <vector>

namespace redisctl::fleet {

// A cheap test for the pod list, so that the unrelated pods of a cluster are not kept in memory.
bool may_be_helper(const kube::Pod& pod);

// Fills in Instance::helpers and Instance::proxies, and adds the proxies' Services. A pod is a helper if it has the
// servers' release and application labels, or if it serves a Redis port and shares their release, a ConfigMap or a
// Secret. A pod that fits several instances equally well belongs to none.
void add_helpers(std::vector<Instance>& instances, const std::vector<kube::Pod>& candidates, const Listed& listed);

}  // namespace redisctl::fleet
