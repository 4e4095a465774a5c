#include "model/system.h"

#include "base/text.h"
#include "fleet/grouping.h"
#include "fleet/process.h"
#include "model/services.h"
#include "model/system_traits.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>

namespace redisctl::model {

namespace {

using fleet::is_chart;
using redis::Role;

bool has_init_container(const kube::Pod& pod, std::string_view name) {
    return std::ranges::count(pod.init_containers, name, &kube::Container::name) > 0;
}

bool has_owner(const kube::Pod& pod, std::string_view name) {
    return std::ranges::any_of(pod.meta.owners, [&](const auto& one) { return one.controller && one.name == name; });
}

template <class Test>
const kube::Pod* first_pod(const InstanceState& state, Test test) {
    auto it = std::ranges::find_if(state.pods, [&](const auto* pod) { return test(*pod); });
    return it == state.pods.end() ? nullptr : *it;
}

const kube::Service* service_with(const InstanceState& state, std::string_view selector_key) {
    auto it = std::ranges::find_if(state.services,
                                   [&](const auto& service) { return service.selector.count(selector_key) != 0; });
    return it == state.services.end() ? nullptr : &*it;
}

std::optional<System> spotahome(const InstanceState& state) {
    constexpr std::string_view name = "redisfailovers.databases.spotahome.com/name";
    if (const auto* pod =
            first_pod(state, [&](const auto& candidate) { return !kube::label(candidate.meta, name).empty(); }))
        return System{"spotahome",
                      {fmt::format("pod {} has the label {}={}", pod->meta.name, name, kube::label(pod->meta, name))}};
    if (const auto* pod = first_pod(state, [](const auto& candidate) {
            return kube::label(candidate.meta, "app.kubernetes.io/part-of") == "redis-failover";
        }))
        return System{"spotahome",
                      {fmt::format("pod {} has the label app.kubernetes.io/part-of=redis-failover", pod->meta.name)}};
    return std::nullopt;
}

std::optional<System> bitnami(const InstanceState& state) {
    auto component = [&](std::string_view a, std::string_view b) {
        return first_pod(state, [&](const auto& pod) {
            auto text = kube::label(pod.meta, "app.kubernetes.io/component");
            bool bitnami_image = std::ranges::any_of(
                pod.containers, [](const auto& one) { return one.image.find("bitnami") != std::string::npos; });
            return (is_chart(pod) || bitnami_image) && (text == a || text == b);
        });
    };
    auto says = [](const kube::Pod& pod) {
        return fmt::format("pod {} has the label app.kubernetes.io/component={}", pod.meta.name,
                           kube::label(pod.meta, "app.kubernetes.io/component"));
    };
    if (const auto* node = component("node", "node"); node != nullptr && !state.sentinels.empty()) {
        System system{"bitnami-sentinel",
                      {says(*node), fmt::format("pod {} runs Redis and Sentinel", node->meta.name)}};
        if (const auto* service = service_with(state, "isMaster")) {
            system.name = "bitnami-ismaster";
            system.evidence.push_back(
                fmt::format("Service {} selects isMaster={}", service->meta.name, service->selector.at("isMaster")));
        }
        return system;
    }
    if (!state.sentinels.empty()) return std::nullopt;
    const auto *master = component("master", "primary"), *replica = component("replica", "slave");
    if (master == nullptr && replica == nullptr) return std::nullopt;
    System system{"bitnami-standalone", {}};
    for (const auto* pod : {master, replica})
        if (pod != nullptr) system.evidence.push_back(says(*pod));
    // Its replicas may all be gone at the moment; their Service is not.
    auto of_replicas = std::ranges::find_if(state.services, [](const auto& service) {
        auto it = service.selector.find("app.kubernetes.io/component");
        return it != service.selector.end() && (it->second == "replica" || it->second == "slave");
    });
    if (replica == nullptr && of_replicas == state.services.end()) return system;
    system.name = "bitnami-replication";
    if (replica == nullptr)
        system.evidence.push_back(fmt::format("Service {} selects component={}", of_replicas->meta.name,
                                              of_replicas->selector.at("app.kubernetes.io/component")));
    return system;
}

// With replicas, the chart creates a StatefulSet whose init container writes the configuration. Without them it looks
// like any standalone server (github.com/valkey-io/valkey-helm valkey/templates/statefulset.yaml).
std::optional<System> valkey_chart(const InstanceState& state) {
    constexpr std::string_view written = "/data/conf/valkey.conf";
    const auto* pod = first_pod(state, [&](const auto& candidate) {
        return !candidate.subdomain.empty() && std::ranges::any_of(candidate.containers, [&](const auto& one) {
            return std::ranges::find(one.args, written) != one.args.end();
        });
    });
    if (pod == nullptr) return std::nullopt;
    return System{"valkey-replica", {fmt::format("pod {} runs valkey-server {}", pod->meta.name, written)}};
}

// Whether commands, variables or mounted files make the servers follow the first pod of their StatefulSet. A script
// that also names the second pod searches for the master.
bool starts_as_replica_of_first(const InstanceState& state) {
    if (state.nodes.size() < 2 || state.pods.empty()) return false;
    const kube::Pod& pod = *state.pods.front();
    // With several workloads it is unknown whose pod 0 a script means.
    if (first_pod(state, [&](const kube::Pod& other) { return fleet::workload(other) != fleet::workload(pod); }))
        return false;
    std::vector<std::string> texts = state.mounted_files;
    for (const auto* containers : {&pod.init_containers, &pod.containers})
        for (const kube::Container& one : *containers) {
            texts.push_back(fmt::format("{} {}", fmt::join(one.command, " "), fmt::join(one.args, " ")));
            for (const kube::EnvVar& variable : one.env) texts.push_back(variable.value);
        }
    std::string script;
    for (const std::string& text : texts)
        for (const std::string_view line : split(text, '\n'))
            if (!trim(line).starts_with('#')) script += lower(line) + " ";
    const auto has = [&](const std::string& part) { return script.find(part) != std::string::npos; };
    const auto names_pod = [&](const char* ordinal) {
        // The StatefulSet's name may come from a variable or a command: ${NAME}-0, $(NAME)-0.
        for (const std::string& name : {fleet::workload(pod), std::string("}"), std::string(")")})
            for (const char end : std::string_view(". :\"'"))
                if (has(name + ordinal + end)) return true;
        return false;
    };
    return (has("replicaof") || has("slaveof")) && names_pod("-0") && !names_pod("-1");
}

// Pod 0 becomes the master at every start. The chart is named only if its own marker is present, because hints then
// refer to its Helm values.
std::optional<System> fixed_master(const InstanceState& state) {
    System system{"fixed-master", {}};
    if (const auto* pod =
            first_pod(state, [](const auto& candidate) { return has_init_container(candidate, "setup-replication"); }))
        system = {"sb-replica", {fmt::format("pod {} has the init container setup-replication", pod->meta.name)}};
    else if (starts_as_replica_of_first(state))
        system.evidence.push_back(
            fmt::format("the start command of pod {} makes pod 0 the master", state.pods.front()->meta.name));
    for (const kube::Service& service : state.services) {
        const auto seen = std::ranges::find(state.routes, service.meta.name, &ServiceState::name);
        // Where an operator owns the Service, it moves the selector with the master.
        if (!pinned_pod(service).empty() && seen != state.routes.end() && seen->type == "master" &&
            std::ranges::none_of(service.meta.owners, &kube::OwnerReference::controller))
            system.evidence.push_back(
                fmt::format("Service {} is pinned to pod {}", service.meta.name, pinned_pod(service)));
    }
    return system.evidence.empty() ? std::nullopt : std::optional(system);
}

std::optional<System> sb_standalone(const InstanceState& state) {
    const auto* pod = first_pod(state, [](const auto& candidate) {
        bool only_config = candidate.init_containers.empty() || has_init_container(candidate, "config-init");
        return is_chart(candidate) && kube::label(candidate.meta, "app.kubernetes.io/component").empty() &&
               only_config && !candidate.subdomain.empty() && has_owner(candidate, candidate.subdomain);
    });
    if (pod == nullptr) return std::nullopt;
    return System{"sb-standalone",
                  {fmt::format("pod {} belongs to the chart {} but has no component label, and its StatefulSet has the "
                               "same name as its Service",
                               pod->meta.name, kube::label(pod->meta, "helm.sh/chart"))}};
}

// Several masters that never replicated from each other: no replica, no common history, and one Service for all.
std::optional<std::string> why_unrelated(const InstanceState& state, const Graph& graph) {
    auto masters = claimed_masters(state, graph);
    if (masters.size() < 2 || !state.sentinels.empty()) return std::nullopt;
    std::set<std::string> histories, names;
    size_t ids = 0;
    if (std::ranges::any_of(state.nodes, &NodeState::is_replica)) return std::nullopt;
    for (auto i : masters) {
        const auto& view = *state.nodes[i].view;
        if (view.connected_replicas.value_or(0) > 0) return std::nullopt;
        for (const auto& id : {view.replid, view.replid2})
            if (!id.empty()) {
                histories.insert(id);
                ids++;
            }
        names.insert(state.nodes[i].name);
    }
    if (histories.size() != ids) return std::nullopt;
    for (const auto& service : state.routes) {
        auto behind = std::ranges::count_if(service.ready, [&](const auto& name) { return names.count(name) != 0; });
        if (behind >= 2 && service.type != "headless")
            return fmt::format(
                "Service {} routes to {} masters that share no replication history, and no node is a replica",
                service.name, behind);
    }
    return std::nullopt;
}

System by_fingerprint(const InstanceState& state) {
    for (const auto& node : state.nodes)
        if (node.view && node.view->mode == "cluster")
            return {"cluster-mode", {fmt::format("{} reports redis_mode:cluster", node.name)}};
    if (auto system = spotahome(state)) return *system;
    if (auto system = bitnami(state)) return *system;
    // Where Sentinels run they choose the master, whichever chart the rest resembles.
    if (!state.sentinels.empty()) return {"sentinel", {fmt::format("{} runs Sentinel", state.sentinels.front().name)}};
    if (auto system = valkey_chart(state)) return *system;
    if (auto system = fixed_master(state)) return *system;
    if (auto system = sb_standalone(state)) return *system;
    if (state.nodes.size() != 1)
        return {"generic", {fmt::format("none of the {} nodes matches a known chart or operator", state.nodes.size())}};
    const auto& view = state.nodes.front().view;
    if (view && (view->role == Role::replica || view->connected_replicas.value_or(0) > 0))
        return {"generic",
                {fmt::format("{} has a replication link with a node that was not queried", state.nodes.front().name)}};
    return {"standalone", {fmt::format("{} is the only node", state.nodes.front().name)}};
}

}  // namespace

System recognise(const InstanceState& state, const Graph& graph) {
    auto system = by_fingerprint(state);
    for (const kube::Service& service : state.services) {
        const auto owner = std::ranges::find(service.meta.owners, true, &kube::OwnerReference::controller);
        if (owner == service.meta.owners.end() || traits_of(system.name).has_operator()) continue;
        const std::string text = fmt::format("{} {} owns the instance's Services", owner->kind, owner->name);
        if (std::ranges::count(system.evidence, text) == 0) system.evidence.push_back(text);
    }
    // A chart that sets up replication has split when it has two masters; only what never replicates can be unrelated.
    if (system.name == "generic" || system.name == "sb-standalone" || system.name == "bitnami-standalone")
        if (auto why = why_unrelated(state, graph)) {
            system.name = "unrelated-masters";
            system.evidence.push_back(*why);
        }
    return system;
}

bool loses_config(const InstanceState& state) {
    if (!state.traits().is_unknown_chart) return false;
    bool observed = false;
    for (const NodeState& node : state.nodes) {
        if (!node.view || node.view->config_file.empty()) continue;
        // Only the first server of a pod is named after it.
        const kube::Pod* pod = kube::pod_named(state.pods, node.name);
        if (pod == nullptr || !fleet::loses_rewritten_config(*pod, node.view->config_file)) return false;
        observed = true;
    }
    return observed;
}

bool decided_elsewhere(std::string_view system) {
    return traits_of(system).roles_by != RolesBy::nobody;
}

std::optional<Error> operator_owns_roles(const InstanceState& state) {
    if (!state.traits().operator_elects) return std::nullopt;
    std::string hint;
    if (state.only_master() == nullptr)
        hint = "the operator repairs this itself; to see what it waits for: " + Hint("logs", "--operator") + "\n";
    if (state.masters.claimed.size() > 1)
        hint += "if it cannot choose, delete the pod of the master whose writes may be lost\n";
    hint += "to allow manual failovers, set spec.sentinel.enabled: true in the RedisFailover: " +
            Hint::kubectl("edit redisfailover", state.name, "-n", state.ns);
    // It aborts a FAILOVER that it did not send (Saremox/redis-operator docs/logic-operator-managed.md).
    return Error{ErrorCode::refused, fmt::format("the operator elects the master of {}", state.full_name()),
                 "its RedisFailover has no Sentinels, and the operator would undo a change of roles", std::move(hint),
                 "OPERATOR_ELECTS"};
}

std::string way_to_one_master(std::string_view system) {
    return traits_of(system).roles_by == RolesBy::chance ? "scale to 1, or install the chart with replication"
                                                         : Hint("heal").text();
}

}  // namespace redisctl::model
