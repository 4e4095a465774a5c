// What the hardening, a guard and failovers have left on the Services, and what no deployment removes.
#pragma once

#include "base/result.h"
#include "kube/client.h"
#include "model/instance_state.h"
#include "runner/task.h"

#include <vector>

namespace redisctl::harden {

// One task for each Service that has leftovers. The client must outlive them. Errors: those of the API.
Result<std::vector<changes::Task>> service_cleanup_tasks(kube::Client& client, const InstanceState& state);

}  // namespace redisctl::harden
