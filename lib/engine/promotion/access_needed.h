// The Kubernetes permissions that a switch needs: always for the Lease, and for Services and labels if they change.
#pragma once

#include "kube/access_review.h"
#include "model/instance_state.h"
#include "observe/kubernetes.h"
#include "promotion/switch_options.h"

#include <vector>

namespace redisctl::failover {

std::vector<kube::Access> access_needed(const InstanceState& state, const SwitchOptions& options);
observe::AccessNeeded access_for(SwitchOptions options);  // for Depth::preflight

}  // namespace redisctl::failover
