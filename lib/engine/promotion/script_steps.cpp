#include "promotion/script_steps.h"

#include "base/text.h"
#include "changes/plan/steps.h"
#include "checks/check_names.h"
#include "kube/api_error.h"
#include "model/services.h"
#include "promotion/checks/pre_checks_parts.h"
#include "rules/broken_replicas.h"
#include "rules/initial_master.h"
#include "rules/pod_scripts.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

namespace redisctl::failover {

namespace {

using rules::DependentProbe;
using rules::ScriptFile;

// After a pod has changed, the kubelet updates its mounted files within about a second.
constexpr int64_t kubelet_update_ms = 1'500;

const kube::Pod* pod_of_node(const InstanceState& state, const std::string& node) {
    const std::optional<size_t> index = state.index_of(node);
    return index ? kube::pod_named(state.pods, state.nodes[*index].pod) : nullptr;
}

// Adds the file to the patch of its ConfigMap.
void add_script_file(const InstanceState& state, std::vector<PatchScripts>& patches, const ScriptFile& file,
                     PatchScripts how) {
    auto patch = std::ranges::find(patches, file.config_map, &PatchScripts::config_map);
    if (patch == patches.end()) {
        how.ns = state.ns;
        how.config_map = file.config_map;
        for (const kube::Pod* pod : state.pods)
            if (std::ranges::count(pod->volumes, file.config_map, &kube::Volume::config_map) > 0)
                how.pods.push_back(pod->meta.name);
        patch = patches.insert(patches.end(), std::move(how));
    }
    if (std::ranges::count(patch->files, file.name) == 0) patch->files.push_back(file.name);
}

PatchScripts script_change(std::string line, std::string annotation, std::string value) {
    PatchScripts patch;
    patch.line = std::move(line);
    patch.annotation = std::move(annotation);
    patch.value = std::move(value);
    return patch;
}

std::string present_line(const InstanceState& state, const ScriptFile& file) {
    return added_line(state.scripts.at(file.config_map)->at(file.name));
}

// Only a changed annotation makes the kubelet update the files, and the old one stays when Helm resets a ConfigMap.
std::string new_annotation_value(const kube::Pod& pod) {
    return fmt::format("{}@{}", pod.meta.name, pod.meta.resource_version);
}

}  // namespace

std::set<std::string> missing_rules_for(const InstanceState& state, std::string_view verb, std::string_view resource,
                                        const std::string& name) {
    std::set<std::string> rules;
    for (const kube::Review& review : state.kubernetes->script_reviews) {
        const kube::Access& access = review.access;
        const bool is_asked =
            access.verb == verb && access.resource == resource && (name.empty() || access.name == name);
        if (is_asked && review.permission == kube::Permission::denied) rules.insert(kube::rbac_rule(access));
    }
    return rules;
}

std::set<std::string> missing_script_rules(const InstanceState& state, const std::string& config_map) {
    std::set<std::string> rules = missing_rules_for(state, "patch", "pods", "");
    if (!config_map.empty()) rules.merge(missing_rules_for(state, "patch", "configmaps", config_map));
    return rules;
}

PatchScripts patch_of_file(const InstanceState& state, const ScriptFile& file, std::string line, const char* annotation,
                           const std::string& master) {
    const kube::Pod* pod = pod_of_node(state, master);
    std::string value = line.empty() || pod == nullptr ? "" : new_annotation_value(*pod);
    std::vector<PatchScripts> patches;
    add_script_file(state, patches, file, script_change(std::move(line), annotation, std::move(value)));
    return std::move(patches.front());
}

Step& add_script_step(Plan& plan, const std::string& id, std::string why, const PatchScripts& patch) {
    Step& step = add_step(plan, id + "-" + patch.config_map, std::move(why), "", patch);
    step.after = {ScriptsHave{patch.config_map, patch.files, patch.line}};
    return step;
}

ScriptPatches script_patches(const InstanceState& state, const std::string& master) {
    ScriptPatches patches;
    const kube::Pod* pod = pod_of_node(state, master);
    if (pod == nullptr || !state.kubernetes) return patches;
    const auto is_permitted = [&](const ScriptFile& file) {
        return missing_script_rules(state, file.config_map).empty();
    };
    const std::string new_value = new_annotation_value(*pod);
    const std::vector<DependentProbe> probes = rules::dependent_probes(state, *pod);
    for (const DependentProbe& probe : probes) {
        if (probe.is_suspended) continue;
        if (!probe.obstacle.empty() || !is_permitted(probe.script)) {
            patches.can_suspend_all = false;
            patches.notes.push_back(fmt::format("the {} probe of {} cannot be suspended, and fails while {} is away",
                                                probe.kind, master, printable(probe.host)));
            continue;
        }
        add_script_file(state, patches.suspend, probe.script,
                        script_change(rules::suspend_line, rules::probes_annotation, new_value));
        patches.probe_timeout_ms = std::max(patches.probe_timeout_ms, 1'000 * probe.timeout_seconds);
    }
    if (const redis::NodeView* view = state.view_of(master)) {
        patches.unchanged = {SameProcess{master, view->run_id}};
        if (view->link_up == false) patches.unchanged.emplace_back(LinkIsDown{master});
    }

    // A restarted master then follows itself, and so keeps its data until it is promoted again.
    const std::string& host = state.nodes[*state.index_of(master)].dns_name;
    const std::vector<rules::StartScript> starts = rules::start_scripts(state, *pod);
    for (const rules::StartScript& start : starts) {
        const std::string line = fmt::format("export {}={}", start.variable, host);
        if (host.empty() || present_line(state, start.script) == line) continue;
        if (is_permitted(start.script))
            add_script_file(state, patches.redirect, start.script,
                            script_change(line, rules::start_annotation, new_value));
        else
            patches.notes.push_back(
                fmt::format("you may not patch ConfigMap {}: if {} restarts, it resyncs from the initial master and "
                            "loses its writes",
                            start.script.config_map, master));
    }

    if (!probes.empty() || !starts.empty()) return patches;
    const std::optional<rules::InitialMasterStart> initial = rules::initial_master_start(state);
    for (const ScriptFile& file : rules::patched_scripts(state)) {
        if (initial && initial->file == file) continue;  // see restart_protection.h
        const bool is_probe = present_line(state, file) == rules::suspend_line;
        add_script_file(state, patches.restore, file,
                        script_change("", is_probe ? rules::probes_annotation : rules::start_annotation, ""));
    }
    return patches;
}

Millis ScriptPatches::settles_in() const {
    return Millis(probe_timeout_ms + kubelet_update_ms);
}

bool is_killed_by_probe(const InstanceState& state, const NodeState& node) {
    const kube::Pod* pod = kube::pod_named(state.pods, node.pod);
    if (pod == nullptr || node.name == state.masters.current || node.view) return false;
    if (node.terminating || node.worker.has_failed() || !model::is_gone(*node.error())) return false;
    // The pod's status is older than the failed request, and counts a restart only when the new container runs.
    const bool has_just_stopped = pod->phase == "Running" && rules::is_stopped(state, node, *node.error());
    const bool was_restarted = has_just_stopped || (node.restarts > 0 && !pod->ready);
    const std::vector<DependentProbe> probes = rules::dependent_probes(state, *pod);
    return was_restarted && std::ranges::count(probes, "liveness", &DependentProbe::kind) > 0;
}

bool has_replica_killed_by_probe(const InstanceState& state) {
    return std::ranges::any_of(state.nodes, [&](const NodeState& node) { return is_killed_by_probe(state, node); });
}

void add_probe_suspension(Plan& plan, const ScriptPatches& patches) {
    for (PatchScripts patch : patches.suspend) {
        // While the old master is away, a probe that is already running can still have the pod killed.
        const bool is_emergency = plan.mode == Mode::emergency;
        if (is_emergency) patch.settle_ms = patches.settles_in().count();
        Step& step = add_script_step(plan, "suspend-probes",
                                     "Suspend the liveness and readiness checks that ping the initial master, so that "
                                     "the kubelet does not kill the new master.",
                                     patch);
        plan.notes.push_back(fmt::format(
            "a helm upgrade or a GitOps sync reverts the patch of ConfigMap {}, or fails on it", patch.config_map));
        // Without a master the patch stays in any case: it keeps the replicas alive for the next attempt.
        if (is_emergency) {
            // A repair promotes first, after which the node has no link that could be down.
            if (std::ranges::none_of(plan.steps, &Step::commits))
                step.after.insert(step.after.end(), patches.unchanged.begin(), patches.unchanged.end());
            step.timeout_ms = 1'000;
            continue;
        }
        patch.line = patch.value = "";
        step.undone = {ScriptsHave{patch.config_map, patch.files, ""}};
        step.undo = {std::move(patch)};
    }
}

void add_script_updates(Plan& plan, const ScriptPatches& patches) {
    plan.notes.insert(plan.notes.end(), patches.notes.begin(), patches.notes.end());
    for (const PatchScripts& patch : patches.redirect)
        add_script_step(plan, "redirect-start",
                        fmt::format("Make restarted pods replicate from {}, so that the initial master cannot erase "
                                    "their data.",
                                    plan.to),
                        patch)
            .essential = false;
    for (const PatchScripts& patch : patches.restore)
        add_script_step(plan, "restore-scripts",
                        fmt::format("Restore the scripts in ConfigMap {}, which an earlier failover has patched.",
                                    patch.config_map),
                        patch)
            .essential = false;
}

void check_probes(const Pair& pair, Checks& out) {
    const InstanceState& state = pair.state;
    const kube::Pod* pod = pod_of_node(state, pair.target_name);
    if (pod == nullptr) return;
    // Readiness does not matter to clients that find the master without a Service.
    const std::string kind = rules::replica_only_probe(state, *pod);
    if (kind == "liveness" || (kind == "readiness" && !model::master_services(state).empty()))
        return Verdicts(out, check_names::probes, pair.target_name, "probes that a master passes",
                        "make the probe in the pod template accept role:master too")
            .block(fmt::format("its {} probe requires master_link_status:up, which a master never reports", kind));
    const std::vector<DependentProbe> probes = rules::dependent_probes(state, *pod);
    if (probes.empty()) return;
    Verdicts verdict(out, check_names::probes, pair.target_name, "no probe that fails while another pod is away");
    for (const DependentProbe& probe : probes) {
        const std::set<std::string> rules = missing_script_rules(state, probe.script.config_map);
        if (probe.is_suspended || (probe.obstacle.empty() && rules.empty())) continue;
        std::string obstacle = probe.obstacle, hint = rules::probe_remedy(state);
        if (obstacle.empty()) {
            obstacle = "you may not patch ConfigMap " + probe.script.config_map + " and the pods";
            hint = fmt::format("add to the Role: {}\nor {}", fmt::join(rules, ", "), hint);
        } else if (!probe.script.config_map.empty() && probe.script.name.empty()) {
            hint = state.scripts.at(probe.script.config_map).error().hint;
        }
        const char* effect = probe.kind == "liveness" ? "the kubelet would kill" : "the Services would drop";
        verdict.hint(hint).block(
            fmt::format("its {} probe pings {}, so {} the new master while that pod is away; the probe cannot be "
                        "suspended, because {}",
                        probe.kind, printable(probe.host), effect, obstacle));
        return;
    }
    verdict.good_if(true, "suspended while it is the master");
}

}  // namespace redisctl::failover
