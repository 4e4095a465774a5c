// The login that a Sentinel is given when it starts to monitor a master. Its previous login cannot be read back.
#pragma once

#include "changes/executor/instance_client.h"

#include <optional>
#include <string>

namespace redisctl::changes {

// A login that belongs to the instance, never the operator's own ACL user: the default user's password, or the login of
// the replicas if the default user is off. nullopt: none is needed, or none can be read.
Result<std::optional<redis::Login>> login_for_sentinels(InstanceClient& client, const std::string& node);

}  // namespace redisctl::changes
