// The action PatchScripts and its condition.
#pragma once

#include "base/result.h"
#include "changes/executor/conditions.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

namespace redisctl::changes {

// Can be repeated. Errors: those of the API; conflict if a file is missing, or is changed at the same time.
Result<void> patch_scripts(InstanceClient& client, const PatchScripts& patch);

Result<Holds> holds(InstanceClient& client, const ScriptsHave& condition);

}  // namespace redisctl::changes
