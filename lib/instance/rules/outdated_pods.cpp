#include "rules/outdated_pods.h"

#include "base/text.h"
#include "fleet/grouping.h"
#include "kube/rollout.h"
#include "model/home.h"
#include "redis/info_fields.h"
#include "rules/findings.h"
#include "rules/initial_master.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <vector>

namespace redisctl::rules {

namespace {

// A StatefulSet waits for its pods to be Ready before it updates them, so a corrected template does not reach one that
// cannot start (kubernetes.io, StatefulSets, "Forced rollback").
std::string replacement_hint(const Findings& out, const InstanceState& state, const NodeState& stuck) {
    const std::string why = fmt::format("Kubernetes does not update {} while it cannot start", stuck.pod);
    if (state.only_master() != nullptr) {
        // `restart` holds the lock, which the guard needs to move the master as the rollout goes on.
        const bool is_guarded = state.guard && state.guard->is_held;
        return why + ": " +
               (is_guarded ? out.kubectl("delete pod", stuck.pod) : out.command("restart", stuck.pod).text());
    }
    const auto has_keys = [](const NodeState& node) { return node.view && redis::count_keys(node.info) > 0; };
    const char* risk = std::ranges::any_of(state.nodes, has_keys)
                           ? "if it is the master and keeps no data files, fail over first, or it comes back empty\n"
                           : "";
    return fmt::format("{}{}: {}", risk, why, out.kubectl("delete pod", stuck.pod));
}

const kube::StatefulSet* rolling_set_of(const kube::Pod* pod, std::span<const kube::StatefulSet> sets) {
    if (pod == nullptr) return nullptr;
    const std::string name = fleet::workload(*pod);
    const auto found = std::ranges::find_if(sets, [&](const kube::StatefulSet& set) {
        return set.meta.ns == pod->meta.ns && set.meta.name == name && set.update_strategy == "RollingUpdate" &&
               kube::has_pending_rollout(set);
    });
    return found == sets.end() ? nullptr : &*found;
}

std::string hint_for(const Findings& out, const InstanceState& state, const std::vector<std::string>& pods,
                     std::span<const kube::StatefulSet> sets) {
    for (const NodeState& node : state.nodes)
        if (node.not_running && node.outdated && !node.terminating) return replacement_hint(out, state, node);
    for (const NodeState& node : state.nodes)
        if (node.not_running && !node.terminating)
            return fmt::format("wait for {}, which has the new template; if it does not start, correct that template",
                               node.pod);
    for (const std::string& pod : pods)
        if (const kube::StatefulSet* set = rolling_set_of(kube::pod_named(state.pods, pod), sets))
            return "wait while Kubernetes replaces them: " + out.kubectl("rollout status statefulset", set->meta.name);
    if (std::ranges::any_of(state.nodes, &NodeState::outdated)) return out.command("restart", "--outdated").text();
    return "replace one Sentinel at a time: " + out.kubectl("delete pod", pods.front());
}

}  // namespace

void add_outdated_pods(InstanceState& state, std::span<const kube::StatefulSet> sets) {
    if (!state.sets_in_upgrade.empty()) return;
    std::vector<std::string> pods;
    for (const ProcessState* process : state.processes())
        if (process->outdated && std::ranges::count(pods, process->pod) == 0) pods.push_back(process->pod);
    // POD_HELD_BACK reports that one.
    if (const kube::StatefulSet* set = own_stateful_set(state); set != nullptr && is_held_back(*set))
        std::erase(pods, model::initial_master_pod(state, state.system));
    if (pods.empty()) return;

    Findings out(state);
    const std::string hint = hint_for(out, state, pods, sets);
    const char* verb = pods.size() == 1 ? "runs" : "run";
    out.add(Severity::info, "PODS_OUTDATED", "", fmt::format("{} {} an outdated pod template", some_of(pods), verb),
            hint);
    add_findings(state, out);
}

}  // namespace redisctl::rules
