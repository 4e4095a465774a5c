// What a roll says of itself when it has ended: where every pod is, and both ways from there.
#pragma once

#include "base/hint.h"
#include "changes/runner/documents.h"
#include "upgrade/rolling_update.h"

namespace redisctl {

// The same again; and back. With what --container and --image were.
struct WaysOn {
    Hint on, back;
};

// The proof, the sentences and, where it stopped, the lines that go on.
void describe_roll(const RollJob& job, const WaysOn& ways, changes::OperationResult& operation);

}  // namespace redisctl
