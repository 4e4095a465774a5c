#include "base/text.h"
#include "changes/plan/steps.h"
#include "checks/check_names.h"
#include "fleet/grouping.h"
#include "kube/api_error.h"
#include "model/hardening.h"
#include "model/home.h"
#include "model/services.h"
#include "model/workers.h"
#include "promotion/checks/pre_checks_parts.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

namespace redisctl::failover {

namespace {

void check_pod(const InstanceState& state, const std::string& node, Checks& out) {
    const auto i = state.index_of(node);
    const kube::Pod* pod = i ? kube::pod_named(state.pods, state.nodes[*i].pod) : nullptr;
    Verdicts verdict(out, check_names::pod, node, "Running and Ready",
                     pod != nullptr ? Hint::kubectl("describe pod", "-n", pod->meta.ns, pod->meta.name).text() : "");
    if (pod == nullptr) return verdict.unknown("it has no pod");
    const bool is_ready = pod->phase == "Running" && pod->ready;
    const std::string value = pod->phase + (pod->ready ? " and Ready" : ", not Ready");
    // The master only has to respond. That its Services have dropped it is a reason to move it.
    if (node == state.masters.current) return verdict.warn_unless(is_ready, value);
    const NodeState* master = state.node(state.masters.current);
    if (master != nullptr && model::is_ready_to_succeed(state, *pod, *master))
        return verdict.warn_unless(is_ready, value);
    verdict.good_if(is_ready, value);
}

// Who may not read it has not lost anything by that: such rights are seldom given, and the pods are looked at anyway.
void say_unread(const Verdicts& verdict, const Error& error) {
    if (error.code == ErrorCode::forbidden)
        verdict.hint(error.hint).warn_unknown(shown(error));
    else
        verdict.unknown(error);
}

void check_budgets(const InstanceState& state, Checks& out) {
    Verdicts budget(out, "disruption-budget", {}, "not exhausted",
                    "a drain may be running: " + Hint::kubectl("get pdb", "-n", state.ns));
    const auto& budgets = state.kubernetes->budgets;
    if (!budgets) return say_unread(budget, budgets.error());
    std::vector<std::string> all;
    bool used_up = false;
    for (const kube::DisruptionBudget& one : *budgets) {
        all.push_back(fmt::format("{}: {} of {} healthy, {} more may be disrupted", one.meta.name, one.current_healthy,
                                  one.desired_healthy, one.disruptions_allowed));
        used_up = used_up || one.current_healthy < one.desired_healthy;
    }
    budget.warn_unless(!used_up, join_or(all, "none", "; "));
}

void check_k8s_node(const InstanceState& state, const std::string& target, Checks& out) {
    const auto i = state.index_of(target);
    const bool is_plain_host_of_migration = i && state.nodes[*i].of_other_system && state.nodes[*i].pod.empty();
    if (is_plain_host_of_migration) return;
    const std::string name = i ? state.nodes[*i].k8s_node : std::string();
    Verdicts machine(out, "k8s-node", target, "Ready, schedulable, no untolerated NoExecute taint",
                     name.empty() ? Hint("events", target) : Hint::kubectl("describe node", name));
    if (i && state.nodes[*i].worker.is_kubelet_unreachable)
        return machine.block(model::describe_worker(state.nodes[*i]));
    const auto found = state.kubernetes->k8s_nodes.find(name);
    if (found == state.kubernetes->k8s_nodes.end())
        return machine.unknown("the pod is not scheduled to a Kubernetes node");
    if (!found->second) return say_unread(machine, found->second.error());
    const kube::K8sNode& node = *found->second;
    std::vector<std::string> bad;
    if (node.ready != "True") bad.push_back("not Ready");
    if (node.unschedulable) bad.push_back("cordoned");
    // The observation has dropped those that the pod tolerates.
    for (const kube::Taint& taint : node.taints)
        if (taint.effect == "NoExecute") bad.push_back(fmt::format("taint {}:NoExecute", taint.key));
    machine.good_if(bad.empty(), fmt::format("{}: {}", name, join_or(bad, "Ready")));
}

void check_drift(const Pair& pair, Checks& out) {
    std::set<std::string> away;
    for (const kube::Service& service : pair.state.services)
        if (const auto it = service.meta.annotations.find(drift_annotation); it != service.meta.annotations.end())
            away.insert(it->second);
    const std::string home = model::home_pod(pair.state, pair.state.system);
    const auto is_home = [&](const std::string& node) {
        const auto i = pair.state.index_of(node);
        return i && pair.state.nodes[*i].pod == home;
    };
    Verdicts drift(out, "drift", {}, "the chart's initial master pod is the current master or the failover target",
                   Hint("return-home"));
    if (model::is_hardened(pair.state)) return drift.good_if(true, "every pod starts as a replica of the master");
    // An annotation can be older than the truth.
    if (away.empty() || is_home(pair.master_name()))
        return drift.good_if(true, "the master is on the chart's initial master pod");
    const std::string value = join_or(away, "", "; ");
    const kube::Pod* pod = kube::pod_named(pair.state.pods, home);
    const NodeState* node = pair.state.node(home);
    const bool can_return = pod != nullptr && pod->ready && node != nullptr && !node->worker.has_failed() &&
                            why_cannot_follow(*node).empty();
    // The failover's result names the next step.
    if (!can_return) return drift.hint("").warn(value);
    drift.good_if(is_home(pair.target_name), value);
}

// A named targetPort leads nowhere on a pod that calls its port otherwise, although the endpoint is ready.
void check_target_ports(const Pair& pair, Checks& out) {
    const InstanceState& state = pair.state;
    const kube::Pod* pod = kube::pod_named(state.pods, pair.target.pod);
    if (pod == nullptr) return;
    for (const kube::Service* service : model::master_services(state))
        for (const kube::ServicePort& port : service->ports) {
            if (port.port != model::redis_port(*service, state) || fleet::target_port(port, *pod) != 0) continue;
            const std::string hint = fmt::format("set its targetPort to {}: {}", pair.target.address.port,
                                                 Hint::kubectl("edit service", service->meta.name, "-n", state.ns));
            return Verdicts(out, check_names::services, pair.target_name, "a port for each of the master's Services",
                            hint)
                .block(fmt::format("it has no port named {}, which Service {} needs", port.target_port,
                                   service->meta.name));
        }
}

}  // namespace

void check_services(const Pair& pair, Checks& out) {
    const std::optional<Error>& error = pair.state.kubernetes->services_error;
    if (!pair.options.move_services) return;
    if (!error) return check_target_ports(pair, out);
    Verdicts(out, check_names::services, {}, "readable, so that they can be routed to the new master", error->hint)
        .unknown(*error);
}

void check_kubernetes(const Pair& pair, Checks& out) {
    if (pair.state.index_of(pair.master_name())) check_pod(pair.state, pair.master_name(), out);
    check_pod(pair.state, pair.target_name, out);
    check_terminating(pair.state, out, pair.needs);
    check_rollout(pair.state, out, pair.needs);
    check_k8s_node(pair.state, pair.target_name, out);
    check_budgets(pair.state, out);
    check_services(pair, out);
    check_probes(pair, out);
    check_drift(pair, out);
    check_reversals(pair, Mode::planned, out);
    check_lock(pair.state, out);
    check_permissions(pair.state.kubernetes->reviews, out);
    check_credentials(pair.state, out);
}

}  // namespace redisctl::failover
