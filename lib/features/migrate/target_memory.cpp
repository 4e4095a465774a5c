#include "migrate/target_memory.h"

#include "checks/check_names.h"
#include "kube/reads.h"
#include "migrate/inherited.h"
#include "migrate/places.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace redisctl::migrate {

namespace {

// A server converts such collections while it loads the RDB, when nothing can stop it. nullopt if they would fit.
std::optional<changes::Check> check_lower_encoding_limits(changes::MemoryBudget budget, const InstanceState& state,
                                                          const Sides& sides) {
    // An entry of a hash table takes about 60 bytes, and a pair of small numbers in a listpack about 6.
    constexpr int64_t largest_growth = 10;
    std::vector<std::string> lower;
    for (const char* name : compact_encoding_limits) {
        const auto here = state.node(sides.source)->number(name), there = state.node(sides.target)->number(name);
        if (here && there && *there < *here) lower.push_back(fmt::format("{} {}, not {}", name, *there, *here));
    }
    if (lower.empty() || !budget.nodes.front().usage) return std::nullopt;
    budget.nodes.front().usage->data *= largest_growth;
    changes::Check check = budget.check(failover::check_names::maxmemory, {});
    if (!check.has_failed()) return std::nullopt;
    check.value =
        fmt::format("the data can grow {} times, because the target has {}", largest_growth, fmt::join(lower, "; "));
    check.hint = "give the target the source's encoding limits: " + Hint::again("--copy-settings");
    return check;
}

}  // namespace

changes::MemoryWatch watch_target_memory(Context& context, const InstanceState& state, const Sides& sides) {
    std::vector<const NodeState*> nodes{state.node(sides.source)};
    for (const std::string& name : side_of(state, sides.target)) nodes.push_back(state.node(name));
    changes::MemoryWatch watch(context, std::move(nodes));
    watch.budget().writes_to_master = false;
    const Hint::Words flags = flags_to(context, state, node_named(state, sides.target));
    for (changes::NodeMemory& node : watch.budget().nodes) node.target_flags = flags;
    return watch;
}

void check_target_memory(const changes::MemoryBudget& budget, const InstanceState& state, const Sides& sides,
                         std::vector<changes::Check>& checks) {
    changes::Check whole = budget.check(failover::check_names::maxmemory, {});
    if (std::optional<changes::Check> grown = check_lower_encoding_limits(budget, state, sides);
        grown && !changes::refuses(whole))
        whole = std::move(*grown);
    const auto pair = std::ranges::find(checks, whole.name, &changes::Check::name);
    if (pair == checks.end()) return checks.push_back(std::move(whole));
    const bool says_more = changes::refuses(whole) || (pair->is_ok() && budget.is_limited());
    if (!changes::refuses(*pair) && says_more) {
        *pair = std::move(whole);
    } else if (!pair->is_ok()) {
        // A failover's hint names the node, which here belongs to another instance than the command's target.
        pair->hint = Hint("config set", "maxmemory", state.node(sides.source)->number("maxmemory").value_or(0),
                          budget.nodes.back().target_flags);
    }
}

std::optional<Error> target_was_killed(Context& context, const InstanceState& state, const Sides& sides) {
    const NodeState& target = *state.node(sides.target);
    if (target.pod.empty() || !target.restarts) return std::nullopt;
    kube::Client& client = *context.fleet().client_of(target);
    const Deadline deadline = Deadline::after(Millis(5'000));
    const Result<kube::Pod> pod =
        kube::await(client, kube::read_pod(client, target.ns, target.pod, deadline), deadline);
    if (!pod) return std::nullopt;
    const auto was_killed = [&](const kube::ContainerStatus& container) {
        return container.ended_by == "OOMKilled" && (!container.running || container.restarts > *target.restarts);
    };
    if (std::ranges::none_of(pod->statuses, was_killed)) return std::nullopt;
    return Error{ErrorCode::conflict, fmt::format("{} ran out of memory", sides.target),
                 "the kernel killed its container during the full resync",
                 fmt::format("raise the memory limit of {}'s container", sides.target), changes::memory_limit_reached};
}

Result<void> cancel_if_out_of_memory(changes::OperationResult& started,
                                     const std::function<Result<changes::Ended>()>& cancel, const Hint& cancel_hint,
                                     changes::ChangeObserver& observer) {
    changes::Report& report = started.report;
    const auto find_shortage = [&] {
        return std::ranges::find(report.errors, changes::memory_limit_reached, &Error::reason);
    };
    if (find_shortage() == report.errors.end()) return {};

    bool is_cancelled = false;
    if (report.changed) {
        const Result<changes::Ended> cancelled = cancel();
        if (!cancelled) report.errors.push_back(cancelled.error());
        if (cancelled && *cancelled) {
            TRY(observer.part_ended(**cancelled));
            is_cancelled = (*cancelled)->report.outcome == changes::Outcome::done;
        }
    }
    Error& shortage = *find_shortage();
    if (!is_cancelled) {
        shortage.hint = fmt::format("first stop the copy: {}\n{}", cancel_hint, shortage.hint);
        return {};
    }
    shortage.message += ", so the migration was cancelled";
    shortage.hint += "\nonly then start again: " + Hint::again();
    report.outcome = changes::Outcome::rolled_back;
    report.committed = false;
    started.achieved.clear();
    return {};
}

}  // namespace redisctl::migrate
