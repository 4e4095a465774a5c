// What a switch will ask of the API server: the Lease always, Services and labels where they move.
#pragma once

#include "failover/switch_options.h"
#include "kube/access_review.h"
#include "model/instance_state.h"
#include "observe/kubernetes.h"

#include <vector>

namespace redisctl::failover {

std::vector<kube::Access> access_needed(const InstanceState& state, const SwitchOptions& options);
observe::AccessNeeded access_for(SwitchOptions options);  // as a survey wants it

}  // namespace redisctl::failover
