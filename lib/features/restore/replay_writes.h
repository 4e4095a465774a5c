// Sends the writes that only a demoted master had, which `heal` or a switch has saved, to the master.
#pragma once

#include "runner/change.h"
#include "session/context.h"

#include <string>

namespace redisctl {

// The whole file is validated before the first command is sent. Errors: not_found or usage for the file; those of the
// observation; those of the output.
Result<changes::Ended> replay_saved_writes(Context& context, const std::string& path,
                                           changes::ChangeObserver& observer);

}  // namespace redisctl
