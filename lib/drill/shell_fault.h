// A fault that a command of the user's makes, and another ends: `ssh db1 systemctl kill -s KILL redis`, `… start
// redis`.
#pragma once

#include "base/fd.h"
#include "base/result.h"

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>

namespace redisctl::drill {

// A shell that runs the first one now, and the second as soon as it is told to, or this process has died; also when the
// first one has not ended by then.
class ShellFault {
  public:
    // Errors: io.
    static Result<ShellFault> begin(const std::string& fault, const std::string& undo);

    ShellFault(ShellFault&&) = default;
    ShellFault& operator=(ShellFault&&) = delete;
    // Ends it, and waits for nobody: a command that stays in the foreground may be the server that it has started.
    ~ShellFault();

    void end() { line_.reset(); }

    // The exit codes; nullopt: not ended yet.
    std::optional<int> fault_code();
    std::optional<int> undo_code();
    pid_t process() const { return shell_; }
    std::string last_words() const;  // of both: the last line that one of them has printed

  private:
    ShellFault(Fd line, Fd told, Fd log, pid_t shell)
        : line_(std::move(line)), told_(std::move(told)), log_(std::move(log)), shell_(shell) {}

    Fd line_, told_, log_;
    pid_t shell_;
    std::optional<int> fault_code_, undo_code_;
};

}  // namespace redisctl::drill
