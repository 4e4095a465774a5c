#include "guard/guarded_objects.h"

#include "base/text.h"
#include "fleet/grouping.h"
#include "fleet/pod_secrets.h"
#include "model/home.h"
#include "model/isolation.h"
#include "observe/guard_presence.h"
#include "rules/initial_master.h"
#include "rules/pod_scripts.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::guard {

namespace {

constexpr int64_t spare_pods = 3;

void add_secret_names(const fleet::SecretRef& secret, std::set<std::string>& names) {
    if (!fleet::is_config_map(secret)) names.insert(secret.name);
    for (const fleet::SecretRef& next : secret.or_else)
        if (!fleet::is_config_map(next)) names.insert(next.name);
}

std::set<std::string> secrets_of_guard(const Context& context, const InstanceState& state) {
    std::set<std::string> names;
    for (const ProcessState* process : state.processes()) {
        if (process->password) add_secret_names(*process->password, names);
        if (const fleet::SecretRef* used = context.password_secret(*process)) add_secret_names(*used, names);
        if (!process->tls.secret.empty()) names.insert(process->tls.secret);
    }
    // A chart gives this name to the Secret of a password that is turned on later.
    if (names.empty()) names.insert(state.name);
    return names;
}

std::vector<std::string> pods_of_guard(const InstanceState& state, const std::vector<kube::StatefulSet>& sets) {
    std::set<std::string> names;
    for (const NodeState& node : state.nodes) {
        const kube::Pod* pod = kube::pod_named(state.pods, node.pod);
        const auto owns_pod = [&](const kube::StatefulSet& set) { return set.meta.name == fleet::workload(*pod); };
        if (pod == nullptr || std::ranges::none_of(sets, owns_pod)) return {};
        names.insert(node.pod);
    }
    for (const kube::StatefulSet& set : sets) {
        const auto is_its_server = [&](const NodeState& node) {
            return fleet::workload(*kube::pod_named(state.pods, node.pod)) == set.meta.name;
        };
        const auto server = std::ranges::find_if(state.nodes, is_its_server);
        if (server == state.nodes.end()) continue;
        // A second pod of the initial master's StatefulSet would be a second master.
        const int64_t count = set.replicas + (model::has_master_component(server->labels) ? 0 : spare_pods);
        for (int64_t index = 0; index < count; index++)
            names.insert(fmt::format("{}-{}", set.meta.name, set.first_ordinal + index));
    }
    std::vector<std::string> sorted(names.begin(), names.end());
    std::ranges::sort(sorted, natural_less);
    return sorted;
}

// A failover moves no Service that selects every node, or that only gives pods their addresses.
std::set<std::string> services_of_guard(const InstanceState& state) {
    std::set<std::string> names;
    for (const kube::Service& service : state.services) {
        const auto route = std::ranges::find(state.routes, service.meta.name, &ServiceState::name);
        const std::string type = route == state.routes.end() ? "other" : route->type;
        const auto is_selected = [&](const NodeState& node) { return fleet::selects(service.selector, node.labels); };
        const auto selected = std::ranges::count_if(state.nodes, is_selected);
        const bool selects_some = selected > 0 && selected < std::ssize(state.nodes);
        if (type == "master" || (selects_some && type != "headless") || model::requires_admission(service))
            names.insert(service.meta.name);
    }
    return names;
}

// A patched script can run any command in the pods, so these are listed only where a failover needs them.
Result<std::set<std::string>> config_maps_of_guard(const InstanceState& state) {
    std::set<std::string> names;
    for (const rules::ScriptFile& script : rules::patched_scripts(state)) names.insert(script.config_map);
    if (!model::assigns_fixed_roles(state)) return names;
    for (const auto& [name, files] : state.scripts)
        if (!files && files.error().code != ErrorCode::not_found) return fail(files.error());
    for (const kube::Pod* pod : state.pods) {
        for (const rules::DependentProbe& probe : rules::dependent_probes(state, *pod))
            names.insert(probe.script.config_map);
        for (const rules::StartScript& start : rules::start_scripts(state, *pod)) names.insert(start.script.config_map);
    }
    if (const auto start = rules::initial_master_start(state)) names.insert(start->file.config_map);
    names.erase("");
    return names;
}

}  // namespace

Result<GuardedObjects> guarded_objects(const Context& context, const InstanceState& state) {
    if (state.nodes.empty() || !state.kubernetes)
        return fail(ErrorCode::not_found, fmt::format("{} has no pods", state.full_name()),
                    "the names that its guard needs are taken from them", Hint("status"));
    const model::KubernetesState& kubernetes = *state.kubernetes;
    if (kubernetes.services_error) return fail(*kubernetes.services_error);
    if (!kubernetes.workloads) return fail(kubernetes.workloads.error());
    if (!kubernetes.budgets) return fail(kubernetes.budgets.error());

    GuardedObjects objects;
    objects.secrets = secrets_of_guard(context, state);
    objects.pods = pods_of_guard(state, *kubernetes.workloads);
    if (objects.pods.empty()) return objects;
    objects.services = services_of_guard(state);
    TRY_ASSIGN(objects.config_maps, config_maps_of_guard(state));
    for (const kube::DisruptionBudget& budget : *kubernetes.budgets) objects.budgets.insert(budget.meta.name);
    objects.budgets.erase(observe::guard_budget_name(state.name));
    return objects;
}

}  // namespace redisctl::guard
