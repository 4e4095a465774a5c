// Temporary settings of an instance while it replicates from the other one. The original values are restored when it
// takes over the writes, and when the migration ends. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "migrate/history.h"
#include "model/instance_state.h"

#include <string>

namespace redisctl::migrate {

// Each function appends steps to the plan, or none if the settings are already correct.

// Sets tls-replication on the node.
void add_replication_tls(changes::Plan& plan, const InstanceState& state, const std::string& node, bool tls);
// Sets replica-priority 0 on the node's instance. Otherwise the other instance's Sentinels could promote one of its
// nodes, bypassing all checks.
void add_barring(changes::Plan& plan, const InstanceState& state, const std::string& node);
// Restores the original settings on all nodes of this node's instance.
void add_own_settings(changes::Plan& plan, const InstanceState& state, const History& history, const std::string& node);

}  // namespace redisctl::migrate
