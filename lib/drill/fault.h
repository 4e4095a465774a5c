// Takes the master away, and gives it back.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "drill/drill.h"
#include "drill/isolation.h"
#include "drill/shell_fault.h"
#include "fleet/node.h"
#include "locks/lock.h"
#include "session/context.h"

#include <optional>
#include <string>

namespace redisctl::drill {

class FaultMaker {
  public:
    // All outlive it. `operation`, `lock`: of the drill, which a switch is a part of.
    FaultMaker(Context& context, const Options& options, const fleet::Instance& instance, const fleet::Node& master,
               Millis hold, std::string operation, failover::Lock* lock);

    // Before clients write: what has to be there for the fault. Errors: refused, where it cannot be made here.
    Result<void> prepare();
    // Errors: those of what was tried; the master is as before then.
    Result<void> begin();
    // Lets time pass for as long as the fault lasts. Errors: interrupted; refused, where the user's command has failed.
    Result<void> last();
    // Ends what does not end by itself, and waits for nothing.
    void end();
    // Ten seconds behind end() at the latest; says what went wrong.
    void await_end();

  private:
    Result<void> switch_over();

    Context& context_;
    const Options& options_;
    const fleet::Instance& instance_;
    const fleet::Node& master_;
    const Millis hold_;
    const std::string operation_;
    failover::Lock* lock_;
    std::optional<ShellFault> shell_;
    std::optional<Isolation> isolation_;
    Deadline ended_by_ = Deadline::never();
};

// One command to one node. Errors: those of the node, and what it answers instead.
Result<redis::Value> ask_node(Context& context, const fleet::Node& node, redis::Request request);

}  // namespace redisctl::drill
