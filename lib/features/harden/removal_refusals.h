// Why `harden --remove` must not run yet. Each hint is the next step of docs/remove.md.
#pragma once

#include "base/result.h"
#include "kube/client.h"
#include "model/instance_state.h"

namespace redisctl::harden {

// `state` must have the findings of `status`. Errors: refused; those of the API, for whatever cannot be read.
Result<void> require_removable(kube::Client& client, const InstanceState& state);

}  // namespace redisctl::harden
