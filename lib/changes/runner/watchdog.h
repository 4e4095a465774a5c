// A process of its own that waits for this one to be done. Should this one die before that, with writers refused or
// waiting, it ends the operation with the same target: it runs `resume` behind the intent of the point of no return,
// else `abort`. So nobody is kept from writing until somebody types that, and no Sentinel undoes half a switch.
#pragma once

#include "base/fd.h"
#include "base/result.h"
#include "session/context.h"

#include <sys/types.h>

#include <string>

namespace redisctl::changes {

class Watchdog {
  public:
    // After Context::find(), before the lock and the journal of the operation: what the guardian held open would not be
    // free when this process dies. It takes nothing of ours but what it needs for a run: the shared flags, and, by a
    // file in memory, the password that came from stdin. Errors: io.
    static Result<Watchdog> start(const Context& context, const std::string& operation);
    // Is this run a guardian's? Then it has none of its own.
    static bool is_one(const Environment& environment);

    Watchdog(Watchdog&& other) noexcept;
    Watchdog& operator=(Watchdog&&) = delete;
    // Tells it that this process is done, unless it is to take over.
    ~Watchdog();
    // What is left is its to do, as if this process had been killed.
    void take_over() { needed_ = true; }

  private:
    Watchdog(Fd line, pid_t process) : line_(std::move(line)), process_(process) {}

    Fd line_;
    pid_t process_;
    bool needed_ = false;
};

}  // namespace redisctl::changes
