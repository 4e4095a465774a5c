// The files that the start and stop hooks have left in the pods' data directories.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "runner/task.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl::harden {

struct FileCleanup {
    std::vector<changes::Task> tasks;  // one for each pod that has files; the context must outlive them
    std::vector<std::string> saved;    // as POD:PATH, the directories that may have writes which the master lacks
    std::vector<Error> unread;         // the pods whose files are unknown, and so stay
};

// Lists the files in each pod. Errors: interrupted.
Result<FileCleanup> plan_file_cleanup(Context& context, const InstanceState& state);

}  // namespace redisctl::harden
