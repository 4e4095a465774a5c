// The emergency plan for a master that came back empty. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "promotion/planner.h"
#include "promotion/switch_options.h"

#include <string>

namespace redisctl::failover {

// `file_prefix`: where the writes are saved that the master has accepted since its restart.
Plan plan_for_emptied_master(const SwitchInput& input, const SwitchOptions& options, const std::string& file_prefix);

}  // namespace redisctl::failover
