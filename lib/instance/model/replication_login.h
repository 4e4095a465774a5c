// The instance's replication login: the masteruser and masterauth that its replicas use. Many charts write them only
// for pods that start as replicas, so the first master cannot replicate after a failover until it is given them.
#pragma once

#include "model/instance_state.h"

#include <string>

namespace redisctl::model {

// False also if its settings are unknown.
bool lacks_replication_login(const NodeState& node);

// The node whose login is the instance's, preferably a connected replica; nullptr if no node has one.
const NodeState* replication_login_source(const InstanceState& state);

// Whether the node has no login, is not known to work without one, and `master` has accepted the instance's.
bool needs_instance_login(const InstanceState& state, const std::string& node, const std::string& master);

}  // namespace redisctl::model
