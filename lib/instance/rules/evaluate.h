// The findings that follow from the roles alone, which every command sees.
#pragma once

#include "model/instance_state.h"
#include "model/services.h"

#include <string>
#include <vector>

namespace redisctl::rules {

// Joins the views (model/join.h), and sets the findings and the health.
InstanceState evaluate(InstanceState state, const std::vector<model::ProxyAnswer>& proxies = {},
                       const std::string& system_override = {});

}  // namespace redisctl::rules
