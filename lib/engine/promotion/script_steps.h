// The steps that keep Kubernetes from undoing a promotion, by patching the scripts that tie pods to the initial master
// (rules/pod_scripts.h). The patches stay until a pod without such ties is the master again.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "promotion/switch_options.h"
#include "rules/pod_scripts.h"

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::failover {

struct ScriptPatches {
    std::vector<PatchScripts> suspend;   // probes, before the promotion
    std::vector<PatchScripts> redirect;  // start scripts, after it
    std::vector<PatchScripts> restore;
    int64_t probe_timeout_ms = 0;
    std::vector<Condition> unchanged;  // what must still hold when an emergency failover has waited for the probes
    std::vector<std::string> notes;
    bool can_suspend_all = true;

    // Until the pods have the suspended scripts, and each probe that began earlier has ended.
    Millis settles_in() const;
};

// What is to be patched if this node is the master. Patches that are not permitted are left out; check_probes()
// refuses.
ScriptPatches script_patches(const InstanceState& state, const std::string& master);

// The RBAC rules that this access lacks. An empty name stands for each object of the instance.
std::set<std::string> missing_rules_for(const InstanceState& state, std::string_view verb, std::string_view resource,
                                        const std::string& name);
// The RBAC rules that patching this ConfigMap and its pods lacks.
std::set<std::string> missing_script_rules(const InstanceState& state, const std::string& config_map);

// The patch that adds this line to the file, or with an empty one restores it. `master`: the node that it is for.
PatchScripts patch_of_file(const InstanceState& state, const rules::ScriptFile& file, std::string line,
                           const char* annotation, const std::string& master);
// Appends the step "ID-CONFIGMAP".
Step& add_script_step(Plan& plan, const std::string& id, std::string why, const PatchScripts& patch);

// Whether a node does not respond that the kubelet keeps killing, for a probe that pings the missing master.
bool is_killed_by_probe(const InstanceState& state, const NodeState& node);
bool has_replica_killed_by_probe(const InstanceState& state);

// Call it after Plan::mode is set.
void add_probe_suspension(Plan& plan, const ScriptPatches& patches);
// The steps for the time after the promotion. A failure is only a warning.
void add_script_updates(Plan& plan, const ScriptPatches& patches);

}  // namespace redisctl::failover
