#include "observe/kubernetes.h"

#include "changes/lock/lease_lock.h"
#include "fleet/grouping.h"
#include "kube/drain_signs.h"
#include "kube/gitops_policy.h"
#include "kube/pending_reviews.h"
#include "kube/reads.h"
#include "kube/resource.h"
#include "model/home.h"
#include "model/isolation.h"
#include "model/services.h"
#include "observe/guard_presence.h"
#include "rules/initial_master.h"
#include "rules/pod_scripts.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace redisctl::observe {

namespace {

using changes::LeaseLock;

using Workload = std::pair<std::string, std::string>;  // kind, name

std::set<Workload> controllers_of(const InstanceState& state) {
    std::set<Workload> result;
    for (const kube::Pod* pod : state.pods)
        if (const kube::OwnerReference* owner = fleet::controller_of(*pod)) result.insert({owner->kind, owner->name});
    return result;
}

bool covers(const kube::DisruptionBudget& budget, const InstanceState& state) {
    return std::ranges::any_of(state.pods,
                               [&](const kube::Pod* pod) { return budget.selector.selects(pod->meta.labels); });
}

// The permissions needed to replace, hold back or isolate the initial master.
std::vector<kube::Access> initial_master_access(const InstanceState& state, const rules::InitialMasterStart& start) {
    std::vector<kube::Access> needed;
    if (start.kind == rules::InitialMasterStart::Kind::copied_config)
        needed.push_back(
            kube::access_to("delete", kube::resource::pods, state.ns, model::initial_master_pod(state, state.system)));
    if (const kube::StatefulSet* set = rules::own_stateful_set(state))
        needed.push_back(kube::access_to("patch", kube::resource::stateful_sets, state.ns, set->meta.name));
    if (const kube::Service* service = model::governing_service(state))
        needed.push_back(kube::access_to("patch", kube::resource::services, state.ns, service->meta.name));
    return needed;
}

// The permissions needed to keep the chart's scripts from undoing a failover.
std::vector<kube::Access> script_access(const InstanceState& state) {
    std::set<std::string> config_maps;
    const auto initial = model::assigns_fixed_roles(state) ? rules::initial_master_start(state) : std::nullopt;
    std::vector<kube::Access> needed = initial ? initial_master_access(state, *initial) : std::vector<kube::Access>();
    for (const kube::Pod* pod : state.pods) {
        std::set<std::string> own;
        if (initial) own.insert(initial->file.config_map);
        for (const auto& probe : rules::dependent_probes(state, *pod)) own.insert(probe.script.config_map);
        for (const auto& start : rules::start_scripts(state, *pod)) own.insert(start.script.config_map);
        own.erase("");
        if (!own.empty()) needed.push_back(kube::access_to("patch", kube::resource::pods, state.ns, pod->meta.name));
        config_maps.merge(own);
    }
    for (const std::string& name : config_maps)
        needed.push_back(kube::access_to("patch", kube::resource::config_maps, state.ns, name));
    return needed;
}

// A NoExecute taint that all of the instance's pods on the node tolerate marks a dedicated node, and evicts nothing.
// If a pod cannot be read, the taints stay.
void drop_tolerated_taints(kube::Client& client, const InstanceState& state, kube::K8sNode& k8s_node,
                           Deadline deadline) {
    const auto evicts = [](const kube::Taint& taint) { return taint.effect == "NoExecute"; };
    if (k8s_node.ready != "True" || std::ranges::none_of(k8s_node.taints, evicts)) return;
    std::vector<std::vector<kube::Toleration>> by_pod;
    for (const NodeState& node : state.nodes) {
        if (node.k8s_node != k8s_node.meta.name) continue;
        auto tolerations = kube::read_tolerations(client, node.ns, node.pod, deadline);
        if (!tolerations) return;
        by_pod.push_back(std::move(*tolerations));
    }
    std::erase_if(k8s_node.taints, [&](const kube::Taint& taint) {
        const auto is_repelled = [&](const auto& tolerations) { return kube::repels(taint, tolerations); };
        return evicts(taint) && std::ranges::none_of(by_pod, is_repelled);
    });
}

void read_gitops_policies(kube::Client& client, const InstanceState& state, model::KubernetesState& found,
                          Deadline deadline) {
    std::set<std::string> asked;
    for (const kube::Service* service : model::master_services(state)) {
        const std::optional<kube::GitOpsOwner> owner = kube::gitops_owner(service->meta);
        const std::string name = kube::managed_by(service->meta);
        if (!owner || !asked.insert(name).second) continue;
        if (auto policy = kube::read_gitops_policy(client, *owner, deadline))
            found.gitops_policies.emplace(name, std::move(*policy));
    }
}

// The error of a wait that ended before the response arrived.
template <class Reading>
auto taken(Reading& reading, const Result<void>& waited) -> decltype(reading.take()) {
    if (!reading.done()) return fail(waited.error());
    return reading.take();
}

}  // namespace

Result<void> read_kubernetes(kube::Client& client, const AccessNeeded& needed, InstanceState& state, Deadline deadline,
                             const std::function<Result<void>()>& meanwhile) {
    model::KubernetesState found;
    if (const auto left = client.credential_seconds(); left && *left < model::shortest_credential_seconds) {
        // If the renewal fails, report the current credential, which is still valid for the requests below.
        (void)client.refresh(client.identity_number());
    }
    found.credential_seconds = client.credential_seconds();

    const std::string& ns = state.ns;
    std::vector<kube::Reading<kube::StatefulSet>> sets;
    for (const auto& [kind, name] : controllers_of(state))
        if (kind == "StatefulSet") sets.push_back(kube::read_stateful_set(client, ns, name, deadline));
    std::vector<std::pair<std::string, kube::Reading<kube::K8sNode>>> machines;
    std::set<std::string> names;
    for (const NodeState& node : state.nodes)
        if (!node.k8s_node.empty() && names.insert(node.k8s_node).second)
            machines.emplace_back(node.k8s_node, kube::read_k8s_node(client, node.k8s_node, deadline));
    kube::Reading<kube::Lease> lease = kube::read_lease(client, ns, LeaseLock::lease_name(state.name), deadline);
    const model::WallTime asked_at = model::wall_clock_now();
    std::optional<kube::Reading<kube::Lease>> guard;
    if (needed && !state.guard && model::assigns_fixed_roles(state))
        guard = kube::read_lease(client, ns, guard_budget_name(state.name), deadline);
    const auto budgets = kube::list_disruption_budgets(client, ns);
    std::optional<kube::PendingReviews> reviews;
    if (needed) reviews.emplace(client, needed(state), deadline);
    if (meanwhile) {
        const Millis timeout = deadline.left();
        TRY(meanwhile());
        deadline = Deadline::after(timeout);
        // Its holder may have finished since.
        const auto is_held = [](const kube::Lease& one) { return !one.holder.empty(); };
        if (lease.done() && lease.take().transform(is_held).value_or(false))
            lease = kube::read_lease(client, ns, LeaseLock::lease_name(state.name), deadline);
    }
    const Result<void> waited = client.loop().run(
        [&] {
            const auto done = [](const auto& reading) { return reading.done(); };
            return lease.done() && (!guard || guard->done()) && budgets->done() && std::ranges::all_of(sets, done) &&
                   std::ranges::all_of(machines, [&](const auto& one) { return done(one.second); });
        },
        deadline);
    if (!waited && waited.error().code == ErrorCode::interrupted) return fail(waited.error());

    found.workloads = std::vector<kube::StatefulSet>();
    for (auto& reading : sets) {
        Result<kube::StatefulSet> set = taken(reading, waited);
        if (!set) found.workloads = fail(set.error());
        if (found.workloads) found.workloads->push_back(std::move(*set));
    }
    if (found.workloads) state.stateful_sets = *found.workloads;
    for (auto& [name, reading] : machines) found.k8s_nodes.emplace(name, taken(reading, waited));
    if (Result<kube::Lease> held = taken(lease, waited); held)
        found.lock_holder = LeaseLock::live_holder(*held);
    else if (held.error().code == ErrorCode::not_found)
        found.lock_holder = std::string();
    else
        found.lock_holder = fail(held.error());
    if (guard) state.guard = guard_lease_in(taken(*guard, waited), asked_at);
    found.budgets = taken(*budgets, waited);
    if (found.budgets)
        std::erase_if(*found.budgets, [&](const kube::DisruptionBudget& one) { return !covers(one, state); });
    for (auto& [name, k8s_node] : found.k8s_nodes)
        if (k8s_node) drop_tolerated_taints(client, state, *k8s_node, deadline);
    if (needed) {
        if (std::vector<kube::Access> accesses = needed(state); !reviews->is_about(accesses))
            reviews.emplace(client, std::move(accesses), deadline);
        TRY_ASSIGN(found.reviews, reviews->await());
        TRY_ASSIGN(found.script_reviews, kube::review_access(client, script_access(state), deadline));
    }
    // No policy would stop an emergency failover.
    if (state.has_master()) read_gitops_policies(client, state, found, deadline);
    state.kubernetes = std::move(found);
    return {};
}

}  // namespace redisctl::observe
