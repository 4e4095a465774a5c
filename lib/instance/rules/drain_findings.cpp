#include "rules/drain_findings.h"

#include "base/text.h"
#include "model/hardening.h"
#include "rules/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace redisctl::rules {

namespace {

std::string remove_budget_hint(const Findings& out, const InstanceState& state, const std::string& budget) {
    const std::string command = out.kubectl("delete pdb", budget);
    if (state.traits().no_budget_values.empty()) return "remove it from the manifests, and run: " + command;
    return fmt::format("set the Helm values {}, or run: {}", state.traits().no_budget_values, command);
}

std::string with_stop_hook_hint(const Findings& out, const InstanceState& state, const std::string& alternative) {
    if (!model::can_be_hardened(state)) return alternative;
    return fmt::format("deploy the stop hook, which needs no budget: {}\nor {}", out.command("harden"), alternative);
}

void find_overlapping_budgets(Findings& out, const InstanceState& state,
                              const std::vector<kube::DisruptionBudget>& budgets, const std::string& guard_budget) {
    for (const NodeState& node : state.nodes) {
        std::vector<std::string> names;
        for (const kube::DisruptionBudget& budget : budgets)
            if (budget.selector.selects(node.labels)) names.push_back(budget.meta.name);
        if (names.size() < 2) continue;
        const std::string& removable = names.front() == guard_budget ? names.back() : names.front();
        out.add(Severity::warning, "DRAIN_BLOCKED", node.name,
                fmt::format("{} cannot be evicted, because it has several PodDisruptionBudgets: {}", node.name,
                            some_of(names)),
                remove_budget_hint(out, state, removable));
    }
}

// AKS checks every budget before it cordons a node, and rejects one whose minAvailable covers all its pods.
constexpr std::string_view own_budget_limit = ", and AKS can refuse to start an upgrade (UnsatisfiablePDB)";

void add_autoscaler_limit(Findings& out, const InstanceState& state, const std::string& budget,
                          std::string_view further_limit = {}) {
    // The names of AKS's nodes begin so.
    const auto runs_on_aks = [](const NodeState& node) { return node.k8s_node.starts_with("aks-"); };
    const bool blocks_upgrades = !further_limit.empty() && std::ranges::any_of(state.nodes, runs_on_aks);
    out.add(blocks_upgrades ? Severity::warning : Severity::info, "DRAIN_NEEDS_CORDON", "",
            fmt::format("the guard holds back evictions with PodDisruptionBudget {} until a Kubernetes node is "
                        "cordoned, so autoscalers do not retire the nodes of its pods{}",
                        budget, further_limit),
            with_stop_hook_hint(out, state,
                                "let drains evict the master, with the values of: " +
                                    out.command("guard", "--print-values", "--no-evacuate")));
}

void find_about_other_budget(Findings& out, const InstanceState& state, const kube::DisruptionBudget& budget,
                             const NodeState& master) {
    const std::string& name = budget.meta.name;
    const std::string removal = remove_budget_hint(out, state, name);
    const int64_t allowed = budget.allowed_without(master.pod);
    if (allowed == 0)
        return out.add(Severity::warning, "DRAIN_BLOCKED", "",
                       fmt::format("PodDisruptionBudget {} allows no eviction: it requires {} healthy pods, and has "
                                   "none to spare",
                                   name, budget.desired_healthy),
                       fmt::format("repair any pod that is not ready: {}\nor {}", out.command("pods"), removal));
    if (!budget.selector.selects(master.labels) || model::has_stop_hook(state, master)) return;
    if (allowed == 1 && budget.disrupted_pods.contains(master.pod)) return add_autoscaler_limit(out, state, name);
    const std::string remedy = allowed > 1 ? "set its maxUnavailable to 1: " + out.kubectl("edit pdb", name)
                                           : "allow the guard to patch poddisruptionbudgets/status (docs/rbac.yaml)";
    out.add(Severity::warning, "DRAIN_EVICTS_MASTER", master.name,
            fmt::format("PodDisruptionBudget {} lets a drain evict the master before the guard has moved it", name),
            with_stop_hook_hint(out, state, fmt::format("{}\nor {}", remedy, removal)));
}

}  // namespace

std::vector<Finding> find_drain_limits(const InstanceState& state, const std::string& guard_budget) {
    const NodeState* master = state.only_master();
    if (master == nullptr || !state.kubernetes || !state.kubernetes->budgets) return {};
    const std::vector<kube::DisruptionBudget>& budgets = *state.kubernetes->budgets;
    Findings out(state);
    find_overlapping_budgets(out, state, budgets, guard_budget);
    if (out.has("DRAIN_BLOCKED")) return out.take();
    const bool misses_cordons = state.guard && state.guard->record && state.guard->record->misses_cordons;
    if (misses_cordons && !model::has_stop_hook(state, *master)) {
        out.add(
            Severity::warning, "DRAIN_EVICTS_MASTER", master->name,
            "the guard may not read the Kubernetes nodes, so a drain evicts the master before the guard has moved it",
            with_stop_hook_hint(out, state,
                                "let a cluster administrator install the guard's chart, with rbac.cluster=true"));
        return out.take();
    }
    for (const kube::DisruptionBudget& budget : budgets) {
        if (budget.meta.name == guard_budget)
            add_autoscaler_limit(out, state, guard_budget, own_budget_limit);
        else
            find_about_other_budget(out, state, budget, *master);
    }
    return out.take();
}

}  // namespace redisctl::rules
