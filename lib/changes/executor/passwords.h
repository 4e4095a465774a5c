// Passwords in a plan: read where they are kept when a step needs them, and compared there. None is in what is returned
// but in the words that are sent.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/executor/conditions.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

namespace redisctl::changes {

// From a file, from stdin ("-"), or random (empty). Errors: usage, unless it is one line: configuration files hold
// nothing else.
Result<Secret> new_password_from(const std::string& from);

// What is sent. Errors: those of the password; refused, where it is the one to be spared.
Result<Send> with_password(InstanceClient& world, const SendPassword& send);
// Errors: those of the node that has the users.
Result<Send> with_rules(InstanceClient& world, const CopyUsers& copy, Deadline deadline);

Holds holds(InstanceClient& world, const PasswordKept& condition);
Holds holds(InstanceClient& world, const SamePassword& condition);
Holds holds(InstanceClient& world, const LogsIn& condition, Deadline deadline);
Holds holds(InstanceClient& world, const OnePassword& condition, Deadline deadline);

// How many passwords the user default has, by ACL GETUSER; 0: it needs none. Errors: the server's; protocol.
Result<size_t> count_passwords(const redis::Value& reply);

}  // namespace redisctl::changes
