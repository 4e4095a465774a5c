// Takes the master away, and gives it back.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/runner/task_run.h"
#include "drill/drill.h"
#include "drill/isolation.h"
#include "drill/plan.h"
#include "drill/shell_fault.h"
#include "fleet/node.h"
#include "session/context.h"

#include <functional>
#include <optional>

namespace redisctl::drill {

class FaultMaker {
  public:
    // All outlive it.
    FaultMaker(Context& context, const Options& options, const Times& times, const fleet::Instance& instance,
               const fleet::Node& master, changes::TaskRun& run);

    // Before clients write: what has to be there for the fault. Errors: refused, where it cannot be made here.
    Result<void> prepare();
    // Errors: those of what was tried; the master is as before then.
    Result<void> begin();
    // Lets time pass for as long as the fault lasts, or until that is `enough`. Errors: interrupted; refused, where
    // the user's command has failed.
    Result<void> last(const std::function<bool()>& enough);
    // Ends what does not end by itself, and waits for nothing. Twice does no harm.
    void end();
    // Until a pause has run out; for a command ten seconds behind end() at the latest. Says what went wrong.
    void await_end();

  private:
    Result<void> switch_over();
    void await_pause();

    Context& context_;
    const Options& options_;
    const Times& times_;
    const fleet::Instance& instance_;
    const fleet::Node& master_;
    changes::TaskRun& run_;
    std::optional<ShellFault> shell_;
    std::optional<Isolation> isolation_;
    std::optional<Deadline> paused_until_;
    Deadline ended_by_ = Deadline::never();
};

}  // namespace redisctl::drill
