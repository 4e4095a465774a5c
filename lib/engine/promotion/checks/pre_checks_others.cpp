// Checks about the nodes and pods that are neither the master nor the target. A switch does not need them, so they
// refuse it only if one could be a second master, or if Kubernetes may be about to delete the master or the target.
#include "base/text.h"
#include "checks/check_names.h"
#include "fleet/grouping.h"
#include "kube/rollout.h"
#include "model/replication.h"
#include "model/workers.h"
#include "promotion/checks/pre_checks_parts.h"
#include "rules/broken_replicas.h"
#include "rules/initial_master.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

namespace redisctl::failover {

namespace {

bool may_be_second_master(const InstanceState& state, const NodeState& silent) {
    // On plain hosts, a firewall or a closed tunnel refuses connections too.
    const bool is_stopped_pod = !silent.pod.empty() && rules::is_stopped(state, silent, silent.view.error());
    return !is_stopped_pod && !rules::is_attached_to_master(state, silent);
}

// A pod that is merely starting holds a rollout back only for seconds.
bool fails_to_start(const kube::Pod& pod) {
    const auto is_failing = [](const kube::ContainerStatus& container) {
        const bool crashes = container.restarts > 0 && !container.ready;
        return crashes || container.waiting_reason.ends_with("Error") || kube::cannot_pull_image(container);
    };
    return !pod.start.unscheduled.empty() || std::ranges::any_of(pod.statuses, is_failing) ||
           std::ranges::any_of(pod.start.init, &kube::PodStart::Init::failed);
}

// The controller replaces the next pod only when the previous one is Ready.
bool is_replacing_pods(const InstanceState& state, const kube::StatefulSet& set) {
    const auto stalls_rollout = [&](const kube::Pod* pod) {
        return fleet::workload(*pod) == set.meta.name && (fails_to_start(*pod) || !pod->readiness_withdrawn.empty());
    };
    return kube::has_pending_rollout(set) && std::ranges::none_of(state.pods, stalls_rollout);
}

std::string describe_rollout(const kube::StatefulSet& set) {
    if (set.observed_generation < set.generation)
        return fmt::format("{}: its controller has not observed the latest change yet", set.meta.name);
    return fmt::format("{}: {} of {} pods updated, {} ready", set.meta.name, set.updated_replicas, set.replicas,
                       set.ready_replicas);
}

// After the switch, a replica gets what it lacks from the target's backlog. Half of that is kept as a margin for the
// writes until it reconnects.
void check_replica_lag(const Pair& pair, const NodeState& replica, Checks& out) {
    constexpr int64_t mebibyte = 1 << 20;
    constexpr int64_t bytes_in_flight = 64 << 10;  // the offsets are not read at the same moment
    const auto gap = gap_of(pair.state, replica.name);
    if (!gap || gap->later <= bytes_in_flight || !replica.is_connected_replica() || !pair.target.view) return;
    const std::optional<int64_t> size = pair.target.view->backlog_size;
    if (!size) return;
    const int64_t held = pair.target.view->backlog_histlen.value_or(*size);
    const bool is_large_enough = gap->later <= *size / 2;
    if (is_large_enough && gap->later <= held) return;

    std::string hint = "wait until it has caught up: " + Hint("replication-info");
    const std::string wanted = fmt::format("{}mb", (4 * (gap->later / mebibyte)) + 4);
    if (!is_large_enough)
        hint += "\nor enlarge the backlog, and let it fill: " +
                Hint("config set", "repl-backlog-size", wanted, "--node", pair.target_name);
    Verdicts(out, "replica-resync", replica.name, "well within the target's backlog", hint)
        .warn(fmt::format("it is {} behind, and the backlog of {} holds {}: it will probably need a full resync",
                          bytes(gap->later), pair.target_name, bytes(held)));
}

void check_replica_resyncs(const Pair& pair, Checks& out) {
    for (const NodeState& node : pair.state.nodes) {
        if (node.name == pair.target_name || !node.is_replica()) continue;
        if (node.view->loading != true && !node.view->is_resyncing) {
            check_replica_lag(pair, node, out);
            continue;
        }
        Verdicts(out, "replica-resync", node.name, "in sync", Hint("wait", "--for", "healthy", "--timeout", "1h"))
            .warn(
                fmt::format("it {}, and may need a full resync from the new master", rules::why_not_replicating(node)));
    }
}

}  // namespace

std::string why_cannot_follow(const NodeState& replica) {
    std::string why = rules::why_not_replicating(replica);
    const model::Ability can = ability(replica, "replicaof");
    const bool is_refused = can == model::Ability::missing || can == model::Ability::denied;
    if (why.empty() && is_refused) why = "does not allow REPLICAOF";
    return why;
}

void check_other_nodes(const Pair& pair, Checks& out) {
    if (pair.needs == Needs::master_and_target) check_replica_resyncs(pair, out);
    const Verdicts others(out, "other-nodes", {}, "all respond", Hint("status"));
    std::vector<std::string> silent;
    bool blocks = false;
    for (const NodeState& node : pair.state.nodes) {
        if (node.name == pair.master_name() || node.name == pair.target_name || node.view) continue;
        silent.push_back(fmt::format("{}: {}", node.name, node.view.error().message));
        // A node that is only remembered may have been removed long ago.
        if (node.remembered) continue;
        if (node.terminating) continue;  // check_terminating() decides
        if (pair.needs == Needs::all_nodes || may_be_second_master(pair.state, node)) blocks = true;
    }
    const std::string value = join_or(silent, "all respond", "; ");
    if (!blocks) return others.warn_unless(silent.empty(), value);
    others.hint("an unresponsive node could be a second master: make sure that no client can write to it").block(value);
}

void check_rollout(const InstanceState& state, Checks& out, Needs needs) {
    const Verdicts rollout(
        out, check_names::rollout, {}, "none running",
        "wait until the rollout finishes: " + Hint::kubectl("rollout status", "statefulset", "-n", state.ns));
    out.back().overridable = needs == Needs::master_and_target;
    const auto& workloads = state.kubernetes->workloads;
    if (!workloads) return rollout.unknown(workloads.error());
    std::vector<std::string> running;
    std::vector<std::string> stalled;
    for (const kube::StatefulSet& set : *workloads) {
        // Its partition stops the rollout, and a failover to its pod lifts that first.
        if (needs == Needs::master_and_target && rules::is_held_back(set)) continue;
        const bool blocks = needs == Needs::all_nodes ? !set.settled() : is_replacing_pods(state, set);
        if (blocks)
            running.push_back(describe_rollout(set));
        else if (kube::has_pending_rollout(set))
            stalled.push_back(describe_rollout(set));
    }
    if (!running.empty() || stalled.empty()) return rollout.block_if_any(running, "none");
    rollout.hint("a pod that cannot start holds the rollout back: " + Hint("pods")).warn(join_or(stalled, "", "; "));
}

void check_terminating(const InstanceState& state, Checks& out, Needs needs) {
    const Verdicts terminating(out, "terminating", {}, "no pod is being deleted",
                               "wait until the pods are gone: " + Hint::kubectl("get pods", "-n", state.ns));
    out.back().overridable = needs == Needs::master_and_target;
    std::vector<std::string> pods;
    bool may_hide_master = false;
    for (const NodeState& node : state.nodes) {
        if (!node.terminating) continue;
        pods.push_back(node.pod);
        may_hide_master |= !node.view && may_be_second_master(state, node);
        if (node.worker.has_failed())
            terminating.hint(fmt::format("{}, so waiting does not help: make sure that no client can write to {}",
                                         model::describe_worker(node), node.name));
    }
    if (state.leaving_sentinels > 0) pods.push_back(counted(static_cast<int64_t>(state.leaving_sentinels), "Sentinel"));
    const std::string value = join_or(pods, "none");
    if (may_hide_master || (needs == Needs::all_nodes && !pods.empty())) return terminating.block(value);
    terminating.warn_unless(pods.empty(), value);
}

}  // namespace redisctl::failover
