// Makes the drain of a Kubernetes node safe for one instance: checks what would remain, and moves the master away with
// a planned switch.
#pragma once

#include "base/result.h"
#include "promotion/switch_options.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"

#include <functional>
#include <string>
#include <vector>

namespace redisctl::drain {

struct EvacuateOptions {
    std::string k8s_node;
    std::vector<std::string> overrides = {};  // of the drain checks and of the switch's checks
};

// Errors: usage, for a name that --override does not accept.
Result<void> validate_overrides(const std::vector<std::string>& overrides);

// For a Kubernetes node without pods of the target, whose name may be mistyped.
// Errors: not_found; refused, if the user may not read nodes and has not overridden the check; those of the API.
Result<void> require_k8s_node(Context& context, const EvacuateOptions& options);

// Calls switch_master(). A switch names its connections after its operation, so each call needs a new context, and an
// observer that runs that context's loop at a prompt.
using MoveMaster = std::function<Result<changes::Ended>(failover::SwitchOptions)>;

// The outcome is done or noop only if the drain is safe now. The context must target one instance.
// Errors: those of the observation and of `move_master`.
Result<changes::Ended> evacuate(Context& context, const EvacuateOptions& options, changes::ChangeObserver& observer,
                                const MoveMaster& move_master);

}  // namespace redisctl::drain
