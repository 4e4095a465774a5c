// The login of a replica at its master: masteruser and masterauth.
#pragma once

#include "base/result.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"
#include "redis/connection.h"

#include <optional>
#include <string>

namespace redisctl::changes {

// nullopt: the node has no masterauth. Errors: those of the node and its connection.
Result<std::optional<redis::Login>> read_replication_login(InstanceClient& client, const std::string& node);

// An empty login clears it. Errors: those of the node and its connection.
Result<void> set_replication_login(InstanceClient& client, const std::string& node, const redis::Login& login);

// If the node has no replication login, gives it that of another node of the plan, provided that plan.to accepts it.
// The node then connects, so its data must be replaceable. Errors: those of the node and its connection.
Result<void> supply_replication_login(InstanceClient& client, const Plan& plan, const std::string& node);

}  // namespace redisctl::changes
