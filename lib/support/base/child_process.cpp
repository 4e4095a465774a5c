#include "base/child_process.h"

#include <sys/wait.h>

#include <cerrno>

namespace redisctl {

std::optional<int> wait_for_child(pid_t child) {
    int status = 0;
    while (::waitpid(child, &status, 0) < 0)
        if (errno != EINTR) return std::nullopt;
    return status;
}

}  // namespace redisctl
