#include "upgrade/named_restart.h"

#include "checks/drain_checks.h"
#include "checks/verdicts.h"
#include "rules/broken_replicas.h"
#include "rules/worker_findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace redisctl {

NamedRestart::NamedRestart(const InstanceState& before, const std::vector<std::string>& nodes)
    : named_(nodes.begin(), nodes.end()) {
    for (const NodeState& node : before.nodes) {
        if (node.name == before.masters.agreed || node.is_master()) continue;
        const kube::Pod* pod = pod_of(before, node.name);
        const bool is_ready = pod != nullptr && pod->ready;
        if (!is_ready || !rules::why_not_replicating(node).empty()) broken_.insert(node.name);
    }
    for (const SentinelState& sentinel : before.sentinels)
        if (!sentinel.view) broken_.insert(sentinel.name);
    for (const Finding& finding : before.findings)
        if (finding.severity == Severity::critical) earlier_findings_.emplace(finding.code, finding.node);
}

bool NamedRestart::replaces_only_broken_pods() const {
    return std::ranges::includes(broken_, named_);
}

bool NamedRestart::tolerates(const InstanceState& state, const Finding& finding) const {
    // The check "home" decides about HOME_DRIFT.
    if (was_broken(finding.node) || finding.code == "HOME_DRIFT") return true;
    // The pods on that worker have findings of their own.
    if (rules::is_worker_finding(finding)) return true;
    if (finding.code == "MASTER_DISAGREEMENT") return !state.masters.agreed.empty();
    static const std::set<std::string_view> lack_of_replicas{"PODS_MISSING", "SENTINEL_CANNOT_FAIL_OVER",
                                                             "SENTINEL_NO_QUORUM", "SERVICE_WITHOUT_ENDPOINTS",
                                                             "WRITES_REFUSED"};
    return replaces_only_broken_pods() && lack_of_replicas.contains(finding.code);
}

bool NamedRestart::is_unrelated(const Finding& finding) const {
    if (replaces(finding.node)) return false;
    return was_broken(finding.node) || earlier_findings_.contains({finding.code, finding.node});
}

void NamedRestart::add_checks(const InstanceState& state, const std::vector<UpgradedSet>& sets,
                              std::vector<changes::Check>& checks) const {
    for (const UpgradedSet& set : sets) check_pod_order(state, set, checks);
    check_writes_continue(state, checks);
}

// With OrderedReady, the controller creates a pod only while all pods with lower ordinals are Ready.
void NamedRestart::check_pod_order(const InstanceState& state, const UpgradedSet& set,
                                   std::vector<changes::Check>& checks) const {
    const kube::Rollout& rollout = set.rollout;
    if (!rollout.set.creates_in_order) return;
    std::string obstacle;
    for (int64_t i = 0; i < rollout.set.replicas; i++) {
        const std::string name = fmt::format("{}-{}", rollout.set.meta.name, rollout.set.first_ordinal + i);
        if (!replaces(name)) {
            const kube::Pod* pod = pod_of(state, name);
            const bool is_ready = pod != nullptr && pod->ready && !pod->meta.terminating;
            if (obstacle.empty() && !is_ready) obstacle = name;
            continue;
        }
        if (obstacle.empty()) continue;
        const Hint repair = state.node(obstacle) != nullptr ? Hint("restart", obstacle) : Hint("status");
        return failover::Verdicts(checks, "pod-order", name, "all pods with lower ordinals are Ready",
                                  fmt::format("repair {} first: {}", obstacle, repair))
            .block(fmt::format("Kubernetes would not recreate it while {} is not Ready", obstacle));
    }
}

void NamedRestart::check_writes_continue(const InstanceState& state, std::vector<changes::Check>& checks) const {
    const NodeState* master = state.node(state.masters.agreed);
    if (master == nullptr) return;
    bool stops_working_node = replaces(master->name);
    int64_t working = 0;
    std::string left_broken;
    for (const NodeState& node : state.nodes) {
        if (&node == master) continue;
        if (node.is_connected_replica() && replaces(node.name)) stops_working_node = true;
        // Broken pods are replaced first.
        if (node.is_connected_replica() || replaces(node.name))
            working++;
        else
            left_broken = node.name;
    }
    const int64_t required = master->number("min-replicas-to-write").value_or(0);
    if (!stops_working_node || left_broken.empty() || required == 0) return;
    const int64_t remaining = std::max<int64_t>(0, working - 1);
    failover::Verdicts(checks, drain::check_names::remaining_replicas, {},
                       fmt::format("at least {} (min-replicas-to-write), or the master refuses writes", required),
                       fmt::format("repair {} first: {}", left_broken, Hint("restart", left_broken)))
        .good_if(remaining >= required, std::to_string(remaining));
    checks.back().overridable = true;
}

}  // namespace redisctl
