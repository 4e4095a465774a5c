#include "rules/initial_master_findings.h"

#include "model/hardening.h"
#include "model/home.h"
#include "model/isolation.h"
#include "rules/drift_remedy.h"
#include "rules/initial_master.h"
#include "rules/pod_scripts.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>

namespace redisctl::rules {

namespace {

bool has_misrouted_writes(const InstanceState& state) {
    return std::ranges::any_of(state.routes, [](const ServiceState& route) {
        return route.type == "master" && route.routes_to != "master" && route.routes_to != "unknown";
    });
}

// Until the first new pod exists, only the prepared Services tell this rollout from any other.
bool is_hardening_rolling_out(const InstanceState& state) {
    if (model::first_start_hook(state)) return !model::is_hardened(state);
    const bool is_replacing_pod = state.missing_pods > 0 || std::ranges::any_of(state.nodes, &NodeState::terminating);
    return is_replacing_pod && is_prepared_for_hardening(state);
}

std::string home_drift_hint(const Findings& out, const InstanceState& state, bool is_protected) {
    if (is_hardening_rolling_out(state) && !has_misrouted_writes(state))
        return fmt::format("the hardening is being deployed; wait: {}\nif it does not finish: {}",
                           out.command("wait", "--for", "healthy", "--timeout", "5m"), out.command("doctor"));
    const bool can_be_protected = initial_master_start(state) && !is_guarded(state);
    if (!is_protected && can_be_protected) return "to protect the failover: " + out.command("heal");
    // Hardening takes a rollout, which is too slow while writes fail.
    const bool should_harden = model::is_hardening_advisable(state) && !has_misrouted_writes(state);
    const NodeState* home = state.node(model::home_pod(state, state.system));
    if (home != nullptr && (!home->view || home->terminating || home->worker.has_failed()))
        return fmt::format("once {} is running again: {}", home->pod,
                           out.command(should_harden ? "harden" : "return-home"));
    return drift_remedy(should_harden, {"-n", state.ns, "--instance", state.name});
}

void find_held_back_pod(Findings& out, const InstanceState& state) {
    const kube::StatefulSet* set = own_stateful_set(state);
    if (set == nullptr || !is_held_back(*set)) return;
    const std::string name = model::initial_master_pod(state, state.system);
    const bool is_master = std::ranges::count(state.masters.claimed, name) > 0;
    const bool is_at_home = is_master && state.masters.claimed.size() == 1;
    const NodeState* node = state.node(name);
    if (node == nullptr || !node->outdated) {
        if (!is_at_home) return;
        return out.add(Severity::warning, "POD_HELD_BACK", name,
                       fmt::format("{} is the master again, but a partition still keeps upgrades from it", name),
                       out.command("heal"));
    }

    const std::string lift = fmt::format(
        R"({{"metadata":{{"annotations":{{"{}":null}}}},"spec":{{"updateStrategy":{{"rollingUpdate":null}}}}}})",
        held_back_annotation);
    std::string hint = "to update it, and make it the master again: " + out.command("return-home");
    if (is_at_home)
        hint = "to restart it, which stops writes until it is back: " +
               out.kubectl("patch statefulset", set->meta.name, "--type=merge", "-p", lift);
    out.add(Severity::warning, "POD_HELD_BACK", name,
            fmt::format("{} keeps its previous pod template, because a failover has set a partition on StatefulSet {}",
                        name, set->meta.name),
            std::move(hint));
}

void find_isolated_pods(Findings& out, const InstanceState& state) {
    if (std::ranges::none_of(state.services, model::requires_admission)) return;
    const std::string home = model::home_pod(state, state.system);
    const bool is_away = !home.empty() && state.masters.agreed != home;
    for (const kube::Pod* pod : state.pods) {
        const std::string& name = pod->meta.name;
        if (pod->meta.labels.contains(model::admission_label)) continue;
        if (name == home && is_away) {
            out.add(Severity::info, "POD_ISOLATED", name,
                    fmt::format("{} has no DNS name and gets no writes, in case it returns as a second master", name));
            continue;
        }
        out.add(Severity::warning, "POD_ISOLATED", name,
                fmt::format("{} has no DNS name and gets no writes, because the Services require the label {}", name,
                            model::admission_label),
                out.command("heal"));
    }
}

}  // namespace

void find_home_drift(Findings& out, const InstanceState& state) {
    const NodeState* master = state.only_master();
    if (master == nullptr || master->pod.empty() || !model::assigns_fixed_roles(state)) return;
    if (master->pod == model::home_pod(state, state.system)) return;
    const bool is_protected = is_failover_protected(state);
    out.add(is_protected ? Severity::warning : Severity::critical, "HOME_DRIFT", master->name,
            fmt::format("{} is the master, but not the chart's initial master pod: {}", master->name,
                        drift_risk(master->name, is_protected)),
            home_drift_hint(out, state, is_protected));
}

void add_held_back_and_isolated_pods(InstanceState& state) {
    Findings out(state);
    find_held_back_pod(out, state);
    find_isolated_pods(out, state);
    add_findings(state, out);
}

void find_stale_redirect(Findings& out, const InstanceState& state) {
    const NodeState* master = state.only_master();
    if (master == nullptr || master->pod.empty() || master->pod != model::home_pod(state, state.system)) return;
    if (has_patched_copy(*master) != true) return;
    out.add(Severity::warning, "START_STILL_REDIRECTED", master->name,
            fmt::format("the pod of {} has a copy of redis.conf from the time of a failover: if its container "
                        "restarts, it is a replica, and writes stop until a repair",
                        master->name),
            "to replace the pod, with two planned failovers: " + out.command("restart", master->name));
}

void add_script_findings(InstanceState& state) {
    Findings out(state);
    find_about_scripts(out, state);
    if (std::erase_if(state.findings, [](const Finding& finding) { return finding.code == "HOME_DRIFT"; }) > 0)
        find_home_drift(out, state);
    add_findings(state, out);
}

}  // namespace redisctl::rules
