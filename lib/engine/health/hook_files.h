// The files of start hooks that no guard has announced (rules/hook_files.h).
#pragma once

#include "model/instance_state.h"
#include "session/context.h"

#include <vector>

namespace redisctl::health {

// Reads the logs of the suspected pods in one round trip, and adds WRITES_SAVED. Requires a Kubernetes client.
void add_hook_file_findings(Context& context, std::vector<InstanceState>& instances);

}  // namespace redisctl::health
