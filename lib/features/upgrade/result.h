// The result of a rolling update: the state of each pod, and the commands to continue or roll back.
#pragma once

#include "base/hint.h"
#include "runner/documents.h"
#include "upgrade/rolling_update.h"

namespace redisctl {

// The commands to continue and to roll back, with the original --container and --image.
struct WaysOn {
    Hint on, back;
};

// Adds the proof, the summary and, if the update stopped, the next commands.
void describe_roll(const RollJob& job, const WaysOn& ways, changes::OperationResult& operation);

}  // namespace redisctl
