#include "rules/guard_findings.h"

#include "base/text.h"
#include "model/guard_timing.h"
#include "model/self_fence.h"
#include "rules/findings.h"
#include "rules/hardening_findings.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::rules {

std::vector<Finding> find_abandoned_budget(const model::GuardLease& lease, const InstanceState& state,
                                           const std::string& budget_name) {
    if (lease.is_held || !state.kubernetes || !state.kubernetes->budgets) return {};
    const auto is_guards = [&](const kube::DisruptionBudget& budget) { return budget.meta.name == budget_name; };
    if (std::ranges::none_of(*state.kubernetes->budgets, is_guards)) return {};

    Findings out(state);
    out.add(Severity::warning, "GUARD_GONE", "",
            fmt::format("no guard is running, but its PodDisruptionBudget {} still blocks drains", budget_name),
            "start the guard again, or run: " + out.kubectl("delete pdb", budget_name));
    return out.take();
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

bool has_working_guard(const model::GuardLease& lease) {
    if (!lease.record) return lease.is_held;
    return why_guard_is_blind(*lease.record, lease.renewed_at).empty();
}

Finding fencing_forecast(const InstanceState& state, const NodeState& master) {
    const model::SelfFence fence = model::self_fence_of(state, master);
    const std::string why_not = model::why_not_self_fencing(state, master.name, fence);
    Findings out(state);
    if (why_not.empty()) {
        out.add(
            Severity::info, "GUARD_CAN_FENCE", "",
            "if the master's Kubernetes node fails, the guard promotes a replica once the self-fence has taken effect");
        return out.take().front();
    }
    std::string hint =
        "spread the pods over Kubernetes nodes with podAntiAffinity; if you run a recorder, let it follow a replica";
    const std::vector<std::string> lone = model::lone_replicas(state);
    if (!lone.empty() && !model::is_alone_on_worker(state, master))
        hint = out.command("failover", "--promote", lone.front());
    const bool has_silent_replica = std::ranges::any_of(state.nodes, &NodeState::error);
    if (has_silent_replica) hint = "bring back the replica that does not respond: " + out.command("status");
    if (fence.min_replicas == 0) hint = out.command("harden", "--self-fence");
    if (const std::optional<Hint> scale = scale_for_self_fence(state); scale && fence.min_replicas == 0)
        hint = fmt::format("a self-fence needs two replicas: {}\nthen: {}", *scale, hint);
    out.add(Severity::warning, "GUARD_CANNOT_FENCE", "",
            "if the master's Kubernetes node fails, the guard only raises an alarm: " + why_not, hint);
    return out.take().front();
}

std::vector<Finding> find_about_guard(const model::GuardLease& lease, const InstanceState& state,
                                      const std::string& budget_name) {
    if (!lease.is_held) return find_abandoned_budget(lease, state, budget_name);
    if (!lease.record) return {};

    const model::GuardRecord& record = *lease.record;
    if (!has_working_guard(lease)) return {};
    const NodeState* master = state.only_master();
    if (!record.failover_after || master == nullptr || !master->view) return {};
    const Finding forecast = fencing_forecast(state, *master);
    const bool stays_beside_master =
        record.beside_master_since && lease.renewed_at - *record.beside_master_since >= guard::timing::longest_offer;
    if (forecast.severity != Severity::info || !stays_beside_master) return {forecast};

    Findings out(state);
    out.add(Severity::warning, "GUARD_BESIDE_MASTER", "",
            fmt::format("the guard shares Kubernetes node {} with the master, and no standby guard elsewhere has taken "
                        "over; if that node fails, the failover waits for a new guard",
                        master->k8s_node),
            "run two guards, and let the scheduler move this one: " +
                Hint::kubectl("delete pod", record.guard_pod, "-n", record.guard_namespace));
    return out.take();
}

}  // namespace redisctl::rules
