#include "observe/guard_presence.h"

#include "changes/lock/lease_lock.h"
#include "kube/lease.h"
#include "kube/reads.h"
#include "rules/findings.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::observe {

std::string guard_lock_name(const std::string& instance) {
    return "guard-" + instance;
}

std::string guard_budget_name(const std::string& instance) {
    return changes::LeaseLock::lease_name(guard_lock_name(instance));
}

Result<bool> is_guard_running(kube::Client& client, const fleet::InstanceResources& instance) {
    const std::string name = changes::LeaseLock::lease_name(guard_lock_name(instance.name));
    const auto lease = kube::read_now(client, Deadline::after(Millis(5'000)), kube::read_lease, instance.ns, name);
    if (!lease && lease.error().code == ErrorCode::not_found) return false;
    TRY(lease);
    return !lease->holder.empty() && !changes::LeaseLock::may_have_expired(*lease);
}

std::vector<Finding> find_abandoned_budget(kube::Client* client, const InstanceState& state) {
    if (client == nullptr || !state.kubernetes || !state.kubernetes->budgets) return {};
    const std::string name = guard_budget_name(state.name);
    const auto is_guards = [&](const kube::DisruptionBudget& budget) { return budget.meta.name == name; };
    if (std::ranges::none_of(*state.kubernetes->budgets, is_guards)) return {};
    if (is_guard_running(*client, state).value_or(true)) return {};

    rules::Findings out(state);
    out.add(Severity::warning, "GUARD_GONE", "",
            fmt::format("no guard is running, but its PodDisruptionBudget {} still blocks drains", name),
            "start the guard again, or run: " + out.kubectl("delete pdb", name));
    return out.take();
}

}  // namespace redisctl::observe
