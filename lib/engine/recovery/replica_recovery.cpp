#include "recovery/replica_recovery.h"

#include "base/text.h"
#include "fleet/grouping.h"
#include "fleet/process.h"
#include "kube/rollout.h"
#include "model/data_ranking.h"
#include "model/home.h"
#include "model/isolation.h"
#include "model/persistence.h"
#include "model/surviving_data.h"
#include "model/workers.h"
#include "rules/pod_scripts.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

namespace redisctl::failover {

namespace {

bool can_recover(const NodeState& node) {
    return !node.terminating && !node.worker.has_failed();
}

// The patches that would free each replica's probes from the master, by node. Only for those that can recover.
using ReplicaPatches = std::map<std::string, ScriptPatches>;

ReplicaPatches patches_of_replicas(const InstanceState& state) {
    ReplicaPatches patches;
    for (const NodeState& node : state.nodes)
        if (node.name != state.masters.current && can_recover(node))
            patches.emplace(node.name, script_patches(state, node.name));
    return patches;
}

// A stopped server cannot be asked for its `dir`. The charts and the official image use /data.
std::string data_directory_of(const InstanceState& state, const kube::Container& container) {
    const std::string_view argument = fleet::option(fleet::words(container), "--dir");
    if (!argument.empty()) return std::string(argument);
    for (const NodeState& node : state.nodes)
        if (const std::string* directory = node.find_setting("dir")) return *directory;
    return "/data";
}

bool has_data_volume(const InstanceState& state, const kube::Pod& pod) {
    const kube::Container& container = *fleet::processes(pod).front().container;
    const kube::VolumeMount* mount = fleet::mount_of(container, data_directory_of(state, container));
    if (mount == nullptr) return false;
    const auto volume = std::ranges::find(pod.volumes, mount->volume, &kube::Volume::name);
    return volume != pod.volumes.end() && !volume->pvc.empty();
}

int64_t statefulset_ordinal(const std::string& pod) {
    return parse_int(pod.substr(pod.rfind('-') + 1)).value_or(0);
}

// Whether the pod is Ready, or is not only because of a probe that the recovery suspends.
bool will_be_ready(const InstanceState& state, const ReplicaPatches& patches, const NodeState& node) {
    const kube::Pod& pod = *kube::pod_named(state.pods, node.pod);
    if (!can_recover(node) || !node.view || node.view->loading == true) return false;
    if (pod.ready) return true;
    const auto own = patches.find(node.name);
    if (own == patches.end() || !own->second.can_suspend_all) return false;
    return std::ranges::count(rules::dependent_probes(state, pod), "readiness", &rules::DependentProbe::kind) > 0;
}

// With OrderedReady, the controller creates a pod only while all pods with lower ordinals are Ready.
bool will_have_ready_predecessors(const InstanceState& state, const ReplicaPatches& patches,
                                  const kube::StatefulSet& set, const std::string& pod,
                                  const std::vector<std::string>& recreated) {
    if (!set.creates_in_order) return true;
    std::map<int64_t, const NodeState*> members;
    for (const NodeState& node : state.nodes) {
        const kube::Pod* member = kube::pod_named(state.pods, node.pod);
        if (member != nullptr && fleet::workload(*member) == set.meta.name)
            members.emplace(statefulset_ordinal(node.pod), &node);
    }
    // spec.ordinals.start can be above 0. While a pod is missing, it may be the first one.
    const bool is_complete = std::ssize(members) >= set.replicas;
    const int64_t first = is_complete ? members.begin()->first : 0;
    for (int64_t i = first; i < statefulset_ordinal(pod); i++) {
        const auto earlier = members.find(i);
        if (earlier == members.end()) return false;
        const bool is_recreated = std::ranges::count(recreated, earlier->second->name) > 0;
        if (!is_recreated && !will_be_ready(state, patches, *earlier->second)) return false;
    }
    return true;
}

// Whether the same pod comes back at once with its data. Otherwise waiting for the kubelet is better.
bool is_safe_to_recreate(const InstanceState& state, const ReplicaPatches& patches, const NodeState& node,
                         const std::vector<std::string>& recreated) {
    const kube::Pod& pod = *kube::pod_named(state.pods, node.pod);
    if (!has_data_volume(state, pod) || !state.kubernetes->workloads) return false;
    const auto worker = state.kubernetes->k8s_nodes.find(node.k8s_node);
    if (worker != state.kubernetes->k8s_nodes.end() && worker->second && worker->second->unschedulable) return false;
    for (const kube::StatefulSet& set : *state.kubernetes->workloads) {
        if (set.meta.name != fleet::workload(pod)) continue;
        const bool has_same_template = kube::label(pod.meta, "controller-revision-hash") == set.update_revision;
        return has_same_template && will_have_ready_predecessors(state, patches, set, pod.meta.name, recreated);
    }
    return false;
}

void add_probes_of(const NodeState& replica, const ScriptPatches& patches, ReplicaRecovery& recovery) {
    for (const PatchScripts& patch : patches.suspend)
        if (std::ranges::count(recovery.suspended_probes, patch.config_map, &PatchScripts::config_map) == 0)
            recovery.suspended_probes.push_back(patch);
    if (!patches.suspend.empty() && !replica.not_running)
        recovery.probe_settles_in = std::max(recovery.probe_settles_in, patches.settles_in());
}

ReplicaRecovery recovery_from_probes(const InstanceState& state, const ReplicaPatches& patches) {
    ReplicaRecovery recovery;
    if (!state.kubernetes) return recovery;
    for (const NodeState& node : state.nodes) {
        const auto own = patches.find(node.name);
        if (own == patches.end()) continue;
        add_probes_of(node, own->second, recovery);
        if (!own->second.can_suspend_all || !is_killed_by_probe(state, node)) continue;
        if (node.not_running && is_safe_to_recreate(state, patches, node, recovery.recreated))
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

// Adds the pods that Kubernetes is about to create or replace. Returns false if that would erase their data.
bool await_rollout(const InstanceState& state, const kube::StatefulSet& set, ReplicaRecovery& recovery) {
    const auto cannot_start = [&](const kube::Pod* pod) {
        const bool is_stuck =
            !pod->start.unscheduled.empty() || std::ranges::any_of(pod->statuses, kube::cannot_pull_image);
        return is_stuck && fleet::workload(*pod) == set.meta.name;
    };
    const bool is_pending = kube::has_pending_rollout(set) && std::ranges::none_of(state.pods, cannot_start);
    for (int64_t ordinal = set.first_ordinal; ordinal < set.first_ordinal + set.replicas; ordinal++) {
        const std::string name = fmt::format("{}-{}", set.meta.name, ordinal);
        const NodeState* node = state.node(name);
        const bool is_replaced = is_pending && ordinal >= set.first_ordinal + set.partition;
        if (node == nullptr || is_replaced) recovery.awaited.push_back(name);
        if (!is_replaced) continue;
        const bool saves_nothing = node != nullptr && node->view && model::persists(*node) == false;
        if (!set.has_volume_claims || saves_nothing) return false;
        recovery.updated.emplace(name, set.update_revision);
    }
    return true;
}

ReplicaRecovery with_steps(const ReplicaPatches& patches, ReplicaRecovery recovery) {
    for (const std::string& name : recovery.awaited) recovery.steps.insert("await " + name);
    for (const std::string& name : recovery.recreated) recovery.steps.insert("recreate " + name);
    // A last probe can restart a replica once more, and it then follows the name again.
    for (const std::string& name : recovery.repointed)
        recovery.steps.insert(fmt::format("repoint {} {}", name, patches.at(name).suspend.size()));
    return recovery;
}

}  // namespace

ReplicaRecovery recovery_without_master(const InstanceState& state) {
    // A restarted replica would copy a master that has come back empty.
    if (state.has_master()) return {};
    const ReplicaPatches patches = patches_of_replicas(state);
    ReplicaRecovery recovery = recovery_from_probes(state, patches);
    // On a failed worker the master stays away, so a probe may kill a running replica between the plan and its steps.
    const NodeState* master = state.node(state.masters.current);
    if (master != nullptr && master->worker.has_failed())
        for (const NodeState& node : state.nodes)
            if (node.view && patches.contains(node.name) && !patches.at(node.name).suspend.empty())
                recovery.awaited.push_back(node.name);
    // The last part of the wait passes while the next observation times out on the master.
    constexpr Millis shortest_connect_timeout{2'000};
    if (master != nullptr && !master->view && master->error()->code == ErrorCode::timeout)
        recovery.probe_settles_in = std::max(Millis(0), recovery.probe_settles_in - shortest_connect_timeout);
    return with_steps(patches, std::move(recovery));
}

ReplicaRecovery recovery_for_stranded_master(const InstanceState& state) {
    const NodeState& master = *state.node(state.masters.current);
    const bool is_out_of_dns = master.terminating || master.worker.is_not_ready;
    if (!is_out_of_dns) return {};
    const ReplicaPatches patches = patches_of_replicas(state);
    ReplicaRecovery recovery = recovery_from_probes(state, patches);
    for (const NodeState& node : state.nodes) {
        if (!node.is_replica() || !patches.contains(node.name)) continue;
        const bool needs_ip = model::has_lost_route_to(state, node, master) && may_resync_from(state, node, master);
        if (needs_ip) recovery.repointed.push_back(node.name);
        if (needs_ip || !patches.at(node.name).suspend.empty()) recovery.awaited.push_back(node.name);
    }
    return with_steps(patches, std::move(recovery));
}

ReplicaRecovery recovery_for_isolated_master(const InstanceState& state) {
    if (!model::assigns_fixed_roles(state) || !state.kubernetes || !state.kubernetes->workloads) return {};
    const std::string home = model::initial_master_pod(state, state.system);
    if (!model::is_isolated(state, kube::pod_named(state.pods, home))) return {};

    ReplicaPatches patches = patches_of_replicas(state);
    if (const NodeState* master = state.node(state.masters.current); master != nullptr && can_recover(*master))
        patches.emplace(master->name, script_patches(state, master->name));
    ReplicaRecovery recovery = recovery_from_probes(state, patches);
    std::set<std::string> workloads;
    for (const auto& [name, own] : patches) {
        const kube::Pod& pod = *kube::pod_named(state.pods, state.node(name)->pod);
        if (!own.can_suspend_all) return {};
        if (rules::dependent_probes(state, pod).empty()) continue;
        workloads.emplace(fleet::workload(pod));
        if (!own.suspend.empty()) recovery.awaited.push_back(name);
    }
    for (const kube::StatefulSet& set : *state.kubernetes->workloads)
        if (workloads.contains(set.meta.name) && !await_rollout(state, set, recovery)) return {};
    // Without a probe to suspend or a rollout, a replica that is missing has another cause.
    if (recovery.suspended_probes.empty() && recovery.updated.empty()) return {};
    const auto is_lasting_master = [&](const NodeState& node) {
        return node.is_master() && node.pod != home && !recovery.updated.contains(node.pod);
    };
    if (std::ranges::any_of(state.nodes, is_lasting_master)) return {};
    std::ranges::sort(recovery.awaited);
    recovery.awaited.erase(std::ranges::unique(recovery.awaited).begin(), recovery.awaited.end());
    recovery.needs_all = true;
    return with_steps(patches, std::move(recovery));
}

}  // namespace redisctl::failover
