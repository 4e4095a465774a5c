// The user can promote a replica that has less data than another. Attaching that other one discards the difference.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "promotion/switch_options.h"

#include <string>

namespace redisctl::failover {

// Adds steps to an emergency plan that save the writes of each replica that is ahead of the target.
void save_newer_replicas(const InstanceState& state, const std::string& file_prefix, Plan& plan);

}  // namespace redisctl::failover
