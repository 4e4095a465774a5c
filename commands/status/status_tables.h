// What `status` and `watch` show of an instance.
#pragma once

#include "model/instance_state.h"
#include "output/table.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

// One sentence that a tired person can act on.
std::string verdict(const InstanceState& state);

// Of one instance the verdict, the replication tree, the Sentinels and the Services, those that there are; of several a
// line each, unhealthy first. `context`: of the kubeconfig; may be empty. `names`: of the first ones, in config.yaml.
std::vector<output::Table> status_tables(const std::vector<InstanceState>& states, std::string_view context,
                                         const std::vector<std::string>& names = {});

// The first line of `doctor`: "DEGRADED default/redis: 2 problems".
output::Cell verdict_line(const InstanceState& state);

}  // namespace redisctl
