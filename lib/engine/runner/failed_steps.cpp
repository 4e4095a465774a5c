#include "runner/failed_steps.h"

#include "changes/executor/sync/sync_steps.h"

#include <algorithm>
#include <utility>

namespace redisctl::changes {

std::vector<Error> take_needed_failures(const Plan& plan, Report& report) {
    std::vector<Error> failures;
    if (report.outcome != Outcome::done && report.outcome != Outcome::noop) return failures;
    for (const StepReport& ran : report.steps) {
        // A sync that is still running has not failed.
        if (ran.status != StepStatus::failed || !ran.error || ran.error->reason == still_syncing_reason) continue;
        const auto step = std::ranges::find(plan.steps, ran.id, &Step::id);
        if (step == plan.steps.end() || step->essential || step->best_effort) continue;
        const auto warning = std::ranges::find(report.warnings, ran.error->message, &Error::message);
        if (warning == report.warnings.end()) continue;
        failures.push_back(std::move(*warning));
        report.warnings.erase(warning);
    }
    return failures;
}

void report_as_incomplete(std::vector<Error> failures, Report& report) {
    if (!failures.empty()) report.outcome = Outcome::incomplete;
    for (Error& failure : failures) report.errors.push_back(std::move(failure));
}

}  // namespace redisctl::changes
