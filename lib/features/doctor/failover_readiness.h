// The checks of a planned failover, as `doctor` and `upgrade check` report them. Pure.
#pragma once

#include "base/finding.h"
#include "changes/plan/check.h"
#include "model/instance_state.h"

#include <string>
#include <vector>

namespace redisctl::doctor {

// The checks that would refuse a planned failover, for facts at Depth::measurements. Latency and the caller's access to
// Kubernetes are left to the failover itself. Empty without a live master and a replica, which other findings report.
// `overrides` must be valid names.
std::vector<changes::Check> failover_obstacles(const InstanceState& state, const std::vector<std::string>& overrides);

// FAILOVER_REFUSED for each of them whose cause is not in `reported` and not ignored. Also a finding for each
// thing that would undo a failover.
std::vector<Finding> find_failover_obstacles(const InstanceState& state, const std::vector<Finding>& reported);

}  // namespace redisctl::doctor
