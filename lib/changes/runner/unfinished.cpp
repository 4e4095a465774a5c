#include "changes/runner/unfinished.h"

#include "base/reasons.h"
#include "changes/plan/same_system.h"
#include "session/journal_directory.h"

#include <fmt/core.h>

namespace redisctl::changes {

Result<void> none_unfinished(const Environment& environment, const Plan& plan, const std::set<std::string>& ignored) {
    const SystemId system = system_of(plan);
    for (const Recorded& recorded : read_open_journals(environment)) {
        if (!concerns(recorded, system) || ignored.contains(recorded.operation)) continue;
        const Plan& other = recorded.plan;
        const std::string_view at =
            recorded.last_step.empty() ? "the first step" : std::string_view(recorded.last_step);
        if (recorded.running)
            return fail(Error{ErrorCode::refused, fmt::format("another change of {} is running", plan.instance),
                              fmt::format("operation {} is running, at {}", recorded.operation, at), Hint("history"),
                              reasons::locked});
        if (recorded.unreadable)
            return fail(Error{
                ErrorCode::refused,
                other.instance.empty()
                    ? fmt::format("operation {} is not finished, and its journal does not say of which instance it is",
                                  recorded.operation)
                    : fmt::format("operation {} of {} is not finished, and its journal is damaged", recorded.operation,
                                  other.instance),
                fmt::format("{}: {}", recorded.path, recorded.unreadable->cause), recorded.unreadable->hint,
                "UNFINISHED"});
        if (!recorded.continue_command.empty()) continue;
        return fail(Error{ErrorCode::refused,
                          fmt::format("operation {} of {} is not finished", recorded.operation, plan.instance),
                          fmt::format("{}{} stopped at {}, on {}", other.command,
                                      other.from.empty() ? "" : fmt::format(" from {} to {}", other.from, other.to), at,
                                      recorded.started),
                          fmt::format("{}\n{}", Hint("resume", recorded.operation), Hint("abort", recorded.operation)),
                          "UNFINISHED"});
    }
    return {};
}

}  // namespace redisctl::changes
