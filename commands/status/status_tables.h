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

// One line per instance, unhealthy ones first. `names` has the names of the first instances in config.yaml.
output::Table overview_table(const std::vector<InstanceState>& states, const std::vector<std::string>& names);

// For one instance: the verdict, the replication tree, the Sentinels and the Services. For several, or with
// `all_namespaces`: the overview. `context` is the kubeconfig's, and may be empty.
std::vector<output::Table> status_tables(const std::vector<InstanceState>& states, std::string_view context,
                                         bool all_namespaces);

// "DEGRADED  shop/redis (spotahome, context prod)"
output::Cell verdict_line(const InstanceState& state, std::string_view context);

// Requires at least one instance.
const InstanceState& most_urgent(const std::vector<InstanceState>& states);

// Empty if a node has answered, even with an error, or if a worker has failed.
std::string why_no_node_answers(const InstanceState& state);

// The nodes, replicas below their master, with these columns of report/node_columns.h.
output::Table replication_tree(const InstanceState& state, const std::vector<std::string_view>& titles);

}  // namespace redisctl
