#include "commands/status/awaited_names.h"

#include "base/hint.h"
#include "base/text.h"
#include "fleet/grouping.h"
#include "fleet/process.h"
#include "kube/reads.h"
#include "session/node_names.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

namespace redisctl {

namespace {

constexpr Millis awaited_listing_timeout{5'000};

// A Deployment has the same fields as far as they are used here.
Result<std::vector<kube::StatefulSet>> list_awaited_workloads(kube::Client& client, const kube::Resource& resource,
                                                              const std::string& ns) {
    const auto listing = kube::list_objects(client, resource, ns, kube::parse_stateful_sets);
    return kube::await(client, *listing, Deadline::after(awaited_listing_timeout));
}

// 2 for "redis-2" and the StatefulSet "redis".
std::optional<int64_t> ordinal_in_set(std::string_view pod, const std::string& set) {
    if (!pod.starts_with(set + "-")) return std::nullopt;
    const std::string_view suffix = pod.substr(set.size() + 1);
    const std::optional<int64_t> ordinal = parse_int(suffix);
    const bool is_valid = ordinal && *ordinal >= 0 && std::to_string(*ordinal) == suffix;
    return is_valid ? ordinal : std::nullopt;
}

bool may_pod_appear(kube::Client& client, const InstanceState& state, const std::string& name) {
    const auto sets = list_awaited_workloads(client, kube::resource::stateful_sets, state.ns);
    const auto owns_a_node = [&](const std::string& set) {
        const auto is_owned = [&](const NodeState& node) { return ordinal_in_set(node.pod, set).has_value(); };
        return std::ranges::any_of(state.nodes, is_owned);
    };
    if (!sets) return owns_a_node(name.substr(0, name.rfind('-'))) || name.starts_with(state.name + "-");
    const bool is_other_pod = kube::pod_named(state.pods, name) != nullptr;
    return !is_other_pod && std::ranges::any_of(*sets, [&](const kube::StatefulSet& set) {
        // No pod leads to a StatefulSet whose only pod is being recreated, such as Bitnami's for the master.
        const bool is_named_alike = set.meta.name.starts_with(state.name) && state.missing_pods > 0;
        const bool may_be_ours = owns_a_node(set.meta.name) || is_named_alike || set.ready_replicas == 0;
        const std::optional<int64_t> ordinal = ordinal_in_set(name, set.meta.name);
        return may_be_ours && ordinal && *ordinal < set.replicas;
    });
}

bool may_host_appear(const InstanceState& state, const std::string& name) {
    const bool is_address = name.find_first_of(":/") != std::string::npos;
    const auto is_silent = [](const auto& process) { return !process.view; };
    return is_address &&
           (std::ranges::any_of(state.nodes, is_silent) || std::ranges::any_of(state.sentinels, is_silent));
}

}  // namespace

bool may_instance_appear(Context& context) {
    kube::Client* client = context.client();
    const std::string& name = context.globals().instance;
    // On plain hosts, a master's name is not found only if the Sentinels monitor others.
    if (client == nullptr) return context.globals().master_name.empty();
    if (name.empty()) return true;
    const std::string ns = context.selected_namespace();
    const auto runs_redis = [](const kube::Pod& pod) {
        return !pod.meta.terminating && !fleet::processes(pod).empty();
    };
    const auto listing = kube::list_pods(*client, ns, context.globals().selector, runs_redis);
    const auto pods = kube::await(*client, *listing, Deadline::after(awaited_listing_timeout));
    if (!pods || pods->empty()) return true;

    // The pods of a workload with that name may have been created since the instance was looked for.
    const auto has_name = [&](const kube::StatefulSet& workload) {
        return workload.meta.name.find(name) != std::string::npos ||
               kube::label(workload.meta, "app.kubernetes.io/instance") == name;
    };
    const auto is_awaited = [&](const kube::StatefulSet& workload) {
        const auto is_owned = [&](const kube::Pod& pod) {
            return pod.meta.ns == workload.meta.ns && fleet::workload(pod) == workload.meta.name;
        };
        return has_name(workload) && (workload.ready_replicas == 0 || std::ranges::none_of(*pods, is_owned));
    };
    const auto sets = list_awaited_workloads(*client, kube::resource::stateful_sets, ns);
    if (!sets || std::ranges::any_of(*sets, is_awaited)) return true;
    // The Role for reading need not include Deployments.
    const auto deployments = list_awaited_workloads(*client, kube::resource::deployments, ns);
    return deployments && std::ranges::any_of(*deployments, is_awaited);
}

Result<void> check_awaited_node(Context& context, const InstanceState& state, const std::string& name) {
    if (state.node(name) != nullptr || state.masters.agreed == name) return {};
    kube::Client* client = context.client();
    if (client != nullptr ? may_pod_appear(*client, state, name) : may_host_appear(state, name)) return {};

    Error error = unknown_node(name, state.names());
    error.hint = "use one of these names";
    if (client == nullptr) error.hint += "; to wait for a server that is down, also name it with --host";
    return fail(std::move(error));
}

}  // namespace redisctl
