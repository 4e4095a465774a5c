#include "migrate/target_memory.h"

#include "checks/check_names.h"
#include "migrate/places.h"

#include <algorithm>
#include <utility>

namespace redisctl::migrate {

changes::MemoryWatch watch_target_memory(Context& context, const InstanceState& state, const Sides& sides) {
    std::vector<const NodeState*> nodes{state.node(sides.source)};
    for (const std::string& name : side_of(state, sides.target)) nodes.push_back(state.node(name));
    changes::MemoryWatch watch(context, std::move(nodes));
    watch.budget().writes_to_master = false;
    const Hint::Words flags = flags_to(context, state, node_named(state, sides.target));
    for (changes::NodeMemory& node : watch.budget().nodes) node.target_flags = flags;
    return watch;
}

void check_target_memory(const changes::MemoryBudget& budget, std::vector<changes::Check>& checks) {
    changes::Check whole = budget.check(failover::check_names::maxmemory, {});
    const auto pair = std::ranges::find(checks, whole.name, &changes::Check::name);
    if (pair == checks.end()) return checks.push_back(std::move(whole));
    const bool says_more = changes::refuses(whole) || (pair->is_ok() && budget.is_limited());
    if (!changes::refuses(*pair) && says_more) *pair = std::move(whole);
}

Result<void> cancel_if_out_of_memory(changes::OperationResult& started,
                                     const std::function<Result<changes::Ended>()>& cancel,
                                     changes::ChangeObserver& observer) {
    changes::Report& report = started.report;
    const auto shortage = std::ranges::find(report.errors, changes::memory_limit_reached, &Error::reason);
    if (shortage == report.errors.end() || !report.changed) return {};
    const Result<changes::Ended> cancelled = cancel();
    if (!cancelled) report.errors.push_back(cancelled.error());
    if (!cancelled || !*cancelled) return {};
    TRY(observer.part_ended(**cancelled));
    if ((*cancelled)->report.outcome != changes::Outcome::done) return {};

    shortage->message += ", so the migration was cancelled";
    shortage->hint.erase(0, shortage->hint.find('\n') + 1);  // the line that cancels
    shortage->hint += "\nonly then start again: " + Hint::again();
    report.outcome = changes::Outcome::rolled_back;
    report.committed = false;
    started.achieved.clear();
    return {};
}

}  // namespace redisctl::migrate
