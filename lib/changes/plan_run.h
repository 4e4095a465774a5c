// Runs the stored steps of a plan under a lock and a journal, and measures what they cost.
#pragma once

#include "changes/change.h"

#include <optional>

namespace redisctl {

struct PlanRun {
    Context& context;
    ChangeObserver& observer;
    const fleet::Instance& instance;
    failover::Lock& lock;
    failover::Journal& journal;
    const std::optional<failover::Recorded>& resumed;
    Continue how;
    const std::optional<failover::SwitchRecord>& abandoned;
};

struct StepsEnded {
    bool is_over = false;         // nothing is left for resume or abort
    bool needs_watchdog = false;  // what is left cannot wait for the user
};

// `plan` is replaced if a Sentinel promotes another replica than the planned one.
StepsEnded run_plan_steps(const PlanRun& run, failover::Plan& plan, OperationResult& result);

}  // namespace redisctl
