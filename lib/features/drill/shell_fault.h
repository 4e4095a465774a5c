// A fault that user-supplied commands inject and end: `ssh db1 systemctl kill -s KILL redis`, `… start redis`.
#pragma once

#include "base/fd.h"
#include "base/result.h"

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>

namespace redisctl::drill {

// A shell that runs the fault command at once, and the undo command on request or when this process dies, even if the
// fault command is still running.
class ShellFault {
  public:
    // Errors: io.
    static Result<ShellFault> begin(const std::string& fault, const std::string& undo);

    ShellFault(ShellFault&&) = default;
    ShellFault& operator=(ShellFault&&) = delete;
    // Ends the fault without waiting, because the undo command may run the server in the foreground.
    ~ShellFault();

    void end() { line_.reset(); }

    // The exit codes; nullopt: not ended yet.
    std::optional<int> fault_code();
    std::optional<int> undo_code();
    pid_t process() const { return shell_; }
    std::string last_words() const;  // the last line printed by either command

  private:
    ShellFault(Fd line, Fd output, Fd log, pid_t shell)
        : line_(std::move(line)), output_(std::move(output)), log_(std::move(log)), shell_(shell) {}

    Fd line_, output_, log_;
    pid_t shell_;
    std::optional<int> fault_code_, undo_code_;
};

}  // namespace redisctl::drill
