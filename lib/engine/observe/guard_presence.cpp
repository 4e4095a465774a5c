#include "observe/guard_presence.h"

#include "base/text.h"
#include "model/self_fence.h"
#include "observe/guard_record_format.h"
#include "rules/findings.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::observe {

std::vector<Finding> find_abandoned_budget(const GuardLease& lease, const InstanceState& state) {
    if (lease.is_held || !state.kubernetes || !state.kubernetes->budgets) return {};
    const std::string name = guard_budget_name(state.name);
    const auto is_guards = [&](const kube::DisruptionBudget& budget) { return budget.meta.name == name; };
    if (std::ranges::none_of(*state.kubernetes->budgets, is_guards)) return {};

    rules::Findings out(state);
    out.add(Severity::warning, "GUARD_GONE", "",
            fmt::format("no guard is running, but its PodDisruptionBudget {} still blocks drains", name),
            "start the guard again, or run: " + out.kubectl("delete pdb", name));
    return out.take();
}

Result<GuardLease> read_guard_lease(kube::Client& client, const fleet::InstanceResources& instance) {
    constexpr Millis timeout{5'000};
    TRY_ASSIGN(const changes::LockHolder lock,
               changes::LeaseLock::peek(client, instance.ns, guard_lock_name(instance.name), Deadline::after(timeout),
                                        guard_lease_terms));
    if (lock.holder.empty()) return GuardLease{};
    GuardLease lease{true, parse_guard_record(lock.note)};
    if (lease.record && lease.record->holder != lock.holder) lease.record.reset();
    return lease;
}

std::string guard_lock_name(const std::string& instance) {
    return "guard-" + instance;
}

std::string guard_budget_name(const std::string& instance) {
    return changes::LeaseLock::lease_name(guard_lock_name(instance));
}

std::string why_guard_is_blind(const model::GuardRecord& record, model::WallTime now) {
    // The guard does not poll during a change of its own.
    constexpr Millis longest_gap{60'000};
    if (!record.blind_because.empty()) return record.blind_because;
    if (!record.observed_at) return "it has not observed the instance yet";
    const auto age = std::chrono::floor<std::chrono::seconds>(now - *record.observed_at);
    if (age <= longest_gap + record.interval) return {};
    return fmt::format("its last complete observation was {} s ago", age.count());
}

bool has_working_guard(const GuardLease& lease) {
    if (!lease.record) return lease.is_held;
    return why_guard_is_blind(*lease.record, model::wall_clock_now()).empty();
}

Finding fencing_forecast(const InstanceState& state, const NodeState& master) {
    const model::SelfFence fence = model::self_fence_of(state, master);
    const std::string why_not = model::why_not_self_fencing(state, master.name, fence);
    rules::Findings out(state);
    if (why_not.empty()) {
        out.add(
            Severity::info, "GUARD_CAN_FENCE", "",
            "if the master's Kubernetes node fails, the guard promotes a replica once the self-fence has taken effect");
        return out.take().front();
    }
    std::string hint = "keep every replica on another Kubernetes node than the master, and record from a replica";
    const bool has_silent_replica = std::ranges::any_of(state.nodes, &NodeState::error);
    if (has_silent_replica) hint = "bring back the replica that does not respond: " + out.command("status");
    if (fence.min_replicas == 0) hint = out.command("harden", "--self-fence");
    out.add(Severity::warning, "GUARD_CANNOT_FENCE", "",
            "if the master's Kubernetes node fails, the guard only raises an alarm: " + why_not, hint);
    return out.take().front();
}

std::vector<Finding> find_about_guard(const GuardLease& lease, const InstanceState& state) {
    if (!lease.is_held) return find_abandoned_budget(lease, state);
    if (!lease.record) return {};

    const model::GuardRecord& record = *lease.record;
    if (const std::string why = why_guard_is_blind(record, model::wall_clock_now()); !why.empty()) {
        rules::Findings out(state);
        out.add(Severity::warning, "GUARD_BLIND", "",
                printable(fmt::format("the guard ({}) does not see the instance: {}", record.holder, why)),
                "read the guard's log; check its permissions, and NetworkPolicies between it and Redis");
        return out.take();
    }
    const NodeState* master = state.only_master();
    if (!record.failover_after || master == nullptr || !master->view) return {};
    return {fencing_forecast(state, *master)};
}

}  // namespace redisctl::observe
