// Checks that any change of an instance may need, whether or not it promotes a node.
#pragma once

#include "checks/verdicts.h"
#include "model/instance_state.h"

#include <string>
#include <vector>

namespace redisctl::failover {

// A broken replica may refuse CLIENT LIST. Sentinels and other operations also connect to the master, so its list does.
bool is_covered_by_master(const InstanceState& state, const NodeState& replica);
void check_other_operations(const InstanceState& state, Checks& out);
// Adds a check only if the label selector hides the master, which would then look dead.
void check_selection(const InstanceState& state, Checks& out);
void check_cluster_mode(const InstanceState& state, Checks& out);
void check_loading(const std::string& check, const std::string& name, const NodeState& node, Checks& out);
void check_lock(const InstanceState& state, Checks& out);
void check_permissions(const std::vector<kube::Review>& reviews, Checks& out);
void check_credentials(const InstanceState& state, Checks& out);

}  // namespace redisctl::failover
