#include "model/workers.h"

#include "base/text.h"
#include "model/addresses.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::model {

bool is_stranded_master(const NodeState& node) {
    return node.is_master() && (node.terminating || node.worker.has_failed());
}

bool has_no_path(const NodeState& node) {
    return !node.view && node.view.error().in_tunnel;
}

bool has_lost_route_to(const InstanceState& state, const NodeState& replica, const NodeState& master) {
    const kube::Pod* pod = kube::pod_named(state.pods, master.pod);
    if (pod == nullptr || !replica.is_replica() || replica.view->link_up == true) return false;
    if (replica.master_node != master.name || (pod->ready && !master.terminating)) return false;
    const std::string& host = replica.view->master_host;
    const std::string first_label = first_dns_label(host);
    const std::string& name = first_label == master.pod ? pod->subdomain : first_label;
    const auto service = std::ranges::find_if(
        state.services, [&](const kube::Service& one) { return one.meta.name == name || one.cluster_ip == host; });
    return service == state.services.end() ? is_host_name(host) : !service->publish_not_ready;
}

const NodeState* presumed_master(const InstanceState& state) {
    if (state.has_master()) return state.only_master();
    for (const std::string& name : {state.masters.current, state.masters.monitored})
        if (!name.empty()) return state.node(name);
    for (const ServiceState& route : state.routes) {
        if (route.type != "master" || route.ready.size() + route.not_ready.size() != 1) continue;
        const NodeState* routed = state.node(route.ready.empty() ? route.not_ready.front() : route.ready.front());
        if (routed != nullptr && !routed->view) return routed;
    }
    return nullptr;
}

std::string describe_worker(const fleet::Node& node) {
    const fleet::WorkerState& worker = node.worker;
    if (!worker.is_not_ready) return fmt::format("the kubelet of Kubernetes node {} does not respond", node.k8s_node);
    const std::optional<int64_t> since = parse_rfc3339(worker.since);
    if (!since) return fmt::format("Kubernetes node {} is NotReady", node.k8s_node);
    const int64_t seconds = std::max<int64_t>(0, parse_rfc3339(rfc3339_now()).value_or(0) - *since);
    const char* verb = worker.is_presumed ? "has apparently been" : "has been";
    return fmt::format("Kubernetes node {} {} NotReady since {} ({} s)", node.k8s_node, verb, worker.since, seconds);
}

}  // namespace redisctl::model
