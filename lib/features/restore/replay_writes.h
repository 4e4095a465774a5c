// Sends the writes that only a demoted master had, which `heal` or a switch has saved, to the master.
#pragma once

#include "runner/change.h"
#include "session/context.h"

#include <string>

namespace redisctl {

struct ReplayOptions {
    std::string path;
    std::string dir;  // for the safety backup; empty: the file's directory
    bool no_safety_backup = false, skip_deletes = false;
    bool overrides_memory = false;
    std::string passphrase_file = {};
};

// The whole file is validated before the first command is sent. Errors: not_found or usage for the file; those of the
// observation; those of the output.
Result<changes::Ended> replay_saved_writes(Context& context, const ReplayOptions& options,
                                           changes::ChangeObserver& observer);

}  // namespace redisctl
