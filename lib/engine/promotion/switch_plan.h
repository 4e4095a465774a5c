// The plan that makes a chosen node the master. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "promotion/switch_options.h"

#include <string>

namespace redisctl::failover {

struct SwitchRequest {
    SwitchOptions options;
    std::string command = {}, operation = {}, kube_context = {};
    std::string file_prefix = {};  // for divergent writes that are saved
};

// Without the checks and the candidates.
Plan plan_switch(const InstanceState& state, const SwitchRequest& request, const std::string& target);

}  // namespace redisctl::failover
