// Resolves and compares a plan's password references at run time. A password is revealed only in the commands to send.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/executor/conditions.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

#include <optional>

namespace redisctl::changes {

// From a file, from stdin ("-"), or random (empty). Errors: usage, unless it is one line, as configuration files
// require.
Result<Secret> new_password_from(const std::string& from);

// Inserts the password into the commands. Errors: those of reading it; refused, if it equals `spared`.
Result<Send> with_password(InstanceClient& client, const SendPassword& send);
// Errors: those of the node that has the users.
Result<Send> with_rules(InstanceClient& client, const CopyUsers& copy, Deadline deadline);

Result<Holds> holds(InstanceClient& client, const PasswordKept& condition);
Result<Holds> holds(InstanceClient& client, const SamePassword& condition);
Result<Holds> holds(InstanceClient& client, const LogsIn& condition, Deadline deadline);
Result<Holds> holds(InstanceClient& client, const OnePassword& condition, Deadline deadline);

// Errors: conflict (LOGINS_FAIL), naming the client; those of the node; interrupted.
Result<void> watch_logins(InstanceClient& client, const WatchLogins& watch);

// The login that a Sentinel is given when it starts to monitor a master; its previous login cannot be read back.
// It belongs to the instance, and is never the operator's own ACL user: the default user's password, or the login of
// the replicas if the default user is off. nullopt: none is needed, or none can be read.
Result<std::optional<redis::Login>> login_for_sentinels(InstanceClient& client, const std::string& node);

}  // namespace redisctl::changes
