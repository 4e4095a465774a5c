#pragma once

#include <sys/types.h>

#include <optional>

namespace redisctl {

// Blocks until the child has ended, also after a signal. Returns the status of waitpid(); nullopt if it is no child.
std::optional<int> wait_for_child(pid_t child);

}  // namespace redisctl
