#include "failover/replica_recovery.h"

#include "base/text.h"
#include "fleet/grouping.h"
#include "fleet/process.h"
#include "model/data_ranking.h"
#include "model/surviving_data.h"
#include "model/workers.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::failover {

namespace {

bool can_recover(const NodeState& node) {
    return !node.terminating && !node.worker.has_failed();
}

// Redis cannot be asked for its `dir`. The charts mount no other PVC in its container.
bool has_data_volume(const kube::Pod& pod) {
    const kube::Container& container = *fleet::processes(pod).front().container;
    const auto is_claim = [&](const kube::VolumeMount& mount) {
        const auto volume = std::ranges::find(pod.volumes, mount.volume, &kube::Volume::name);
        return volume != pod.volumes.end() && !volume->pvc.empty();
    };
    if (const kube::VolumeMount* data = fleet::mount_of(container, "/data")) return is_claim(*data);
    return std::ranges::any_of(container.mounts, is_claim);
}

// With OrderedReady, the controller creates a pod only while all pods with lower ordinals are Ready.
bool will_have_ready_predecessors(const InstanceState& state, const kube::StatefulSet& set, const std::string& pod,
                                  const std::vector<std::string>& recreated) {
    if (!set.creates_in_order) return true;
    const int64_t ordinal = parse_int(pod.substr(pod.rfind('-') + 1)).value_or(0);
    for (int64_t i = 0; i < ordinal; i++) {
        const NodeState* earlier = state.node(fmt::format("{}-{}", set.meta.name, i));
        if (earlier == nullptr || !can_recover(*earlier)) return false;
        if (!earlier->view && std::ranges::count(recreated, earlier->name) == 0) return false;
    }
    return true;
}

// Whether the same pod comes back at once with its data. Otherwise waiting for the kubelet is better.
bool is_safe_to_recreate(const InstanceState& state, const NodeState& node, const std::vector<std::string>& recreated) {
    const kube::Pod& pod = *kube::pod_named(state.pods, node.pod);
    if (!has_data_volume(pod) || !state.kubernetes->workloads) return false;
    const auto worker = state.kubernetes->k8s_nodes.find(node.k8s_node);
    if (worker != state.kubernetes->k8s_nodes.end() && worker->second && worker->second->unschedulable) return false;
    for (const kube::StatefulSet& set : *state.kubernetes->workloads) {
        if (set.meta.name != fleet::workload(pod)) continue;
        const bool has_same_template = kube::label(pod.meta, "controller-revision-hash") == set.update_revision;
        return has_same_template && will_have_ready_predecessors(state, set, pod.meta.name, recreated);
    }
    return false;
}

// Returns whether the replica's probes will no longer depend on the master.
bool add_probes_of(const InstanceState& state, const NodeState& replica, ReplicaRecovery& recovery) {
    const ScriptPatches patches = script_patches(state, replica.name);
    for (const PatchScripts& patch : patches.suspend)
        if (std::ranges::count(recovery.suspended_probes, patch.config_map, &PatchScripts::config_map) == 0)
            recovery.suspended_probes.push_back(patch);
    if (!patches.suspend.empty() && !replica.not_running)
        recovery.probe_settles_in = std::max(recovery.probe_settles_in, patches.settles_in());
    return patches.can_suspend_all;
}

ReplicaRecovery recovery_from_probes(const InstanceState& state) {
    ReplicaRecovery recovery;
    if (!state.kubernetes) return recovery;
    for (const NodeState& node : state.nodes) {
        if (node.name == state.masters.current || !can_recover(node)) continue;
        if (!add_probes_of(state, node, recovery) || !is_killed_by_probe(state, node)) continue;
        if (node.not_running && is_safe_to_recreate(state, node, recovery.recreated))
            recovery.recreated.push_back(node.name);
        else if (!node.not_running)
            recovery.awaited.push_back(node.name);  // it is restarting right now
    }
    recovery.awaited.insert(recovery.awaited.end(), recovery.recreated.begin(), recovery.recreated.end());
    return recovery;
}

// The resync replaces the replica's data, which is only an older copy if this master has been running all along.
bool may_resync_from(const InstanceState& state, const NodeState& replica, const NodeState& master) {
    const model::DataRanking ranking = model::rank_data(state, {&master, &replica});
    if (ranking.is_best(master.name)) return true;
    return ranking.best.empty() && !model::restarted_since_link_loss(*master.view, *replica.view);
}

ReplicaRecovery with_steps(const InstanceState& state, ReplicaRecovery recovery) {
    for (const std::string& name : recovery.awaited) recovery.steps.insert("await " + name);
    for (const std::string& name : recovery.recreated) recovery.steps.insert("recreate " + name);
    // A last probe can restart a replica once more, and it then follows the name again.
    for (const std::string& name : recovery.repointed)
        recovery.steps.insert(fmt::format("repoint {} {}", name, script_patches(state, name).suspend.size()));
    return recovery;
}

}  // namespace

ReplicaRecovery recovery_without_master(const InstanceState& state) {
    // A restarted replica would copy a master that has come back empty.
    if (state.has_master()) return {};
    ReplicaRecovery recovery = recovery_from_probes(state);
    // On a failed worker the master stays away, so a probe may kill a running replica between the plan and its steps.
    const NodeState* master = state.node(state.masters.current);
    if (master != nullptr && master->worker.has_failed())
        for (const NodeState& node : state.nodes)
            if (node.view && can_recover(node) && !script_patches(state, node.name).suspend.empty())
                recovery.awaited.push_back(node.name);
    // The last part of the wait passes while the next observation times out on the master.
    constexpr Millis shortest_connect_timeout{2'000};
    if (master != nullptr && !master->view && master->error()->code == ErrorCode::timeout)
        recovery.probe_settles_in = std::max(Millis(0), recovery.probe_settles_in - shortest_connect_timeout);
    return with_steps(state, std::move(recovery));
}

ReplicaRecovery recovery_for_stranded_master(const InstanceState& state) {
    const NodeState& master = *state.node(state.masters.current);
    const bool is_out_of_dns = master.terminating || master.worker.is_not_ready;
    if (!is_out_of_dns) return {};
    ReplicaRecovery recovery = recovery_from_probes(state);
    for (const NodeState& node : state.nodes) {
        if (!node.is_replica() || !can_recover(node)) continue;
        const bool needs_ip = model::has_lost_route_to(state, node, master) && may_resync_from(state, node, master);
        if (needs_ip) recovery.repointed.push_back(node.name);
        if (needs_ip || !script_patches(state, node.name).suspend.empty()) recovery.awaited.push_back(node.name);
    }
    return with_steps(state, std::move(recovery));
}

}  // namespace redisctl::failover
