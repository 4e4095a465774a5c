// A child process that ends a switch if redisctl dies while writes are blocked or paused. With the same target flags,
// it runs `resume` if the journal shows that the point of no return has begun, and `abort` otherwise. So clients need
// not wait for the user, and no Sentinel undoes half a switch.
#pragma once

#include "base/fd.h"
#include "base/result.h"
#include "changes/plan/journal.h"
#include "session/context.h"

#include <sys/types.h>

#include <string>

namespace redisctl::changes {

class Watchdog {
  public:
    // Call it after Context::find(), and before taking the lock and the journal: anything that the watchdog held open
    // would stay locked when this process dies. The watchdog keeps only the shared flags and a password from stdin,
    // which it passes on in a memory file. Errors: io.
    static Result<Watchdog> start(const Context& context, const std::string& operation);
    // The command that ends a killed run. Before the point of no return it is abort, which allows writes again at once.
    // Empty if writes are neither blocked nor routed to a replica, so that the operation can wait for the user.
    static std::string command_for(const Recorded& recorded);
    // True if a watchdog started this process, which then starts no watchdog of its own.
    static bool is_this_process(const Environment& environment);

    Watchdog(Watchdog&& other) noexcept;
    Watchdog& operator=(Watchdog&&) = delete;
    // Notifies the watchdog that the change is done, unless take_over() was called.
    ~Watchdog();
    // Leaves the rest of the change to the watchdog, as if this process had been killed.
    void take_over() { takes_over_ = true; }

  private:
    Watchdog(Fd pipe, pid_t process) : pipe_(std::move(pipe)), process_(process) {}

    Fd pipe_;
    pid_t process_;
    bool takes_over_ = false;
};

}  // namespace redisctl::changes
