#include "client_config/ways_in.h"

#include <algorithm>

namespace redisctl::clients {

namespace {

// A pod with Redis and Sentinel is two nodes, "redis-0" and "redis-0/sentinel".
std::string_view pod_of(std::string_view node) {
    return node.substr(0, node.find('/'));
}

}  // namespace

std::vector<net::HostPort> ways_into(const kube::Service& service, uint16_t port, const InstanceState& state,
                                     const std::vector<std::string>& behind) {
    std::vector<net::HostPort> ways;
    ways.reserve(service.outside.size());
    for (const std::string& address : service.outside) ways.push_back({address, port});
    const auto open = std::ranges::find(service.ports, port, &kube::ServicePort::port);
    if (open == service.ports.end() || open->node_port == 0) return ways;
    for (const std::string& node : behind) {
        const kube::Pod* pod = kube::pod_named(state.pods, pod_of(node));
        if (pod == nullptr || pod->machine_ip.empty()) continue;
        const net::HostPort way{pod->machine_ip, open->node_port};
        if (std::ranges::find(ways, way) == ways.end()) ways.push_back(way);
    }
    return ways;
}

std::vector<net::HostPort> ways_to_node(const fleet::Node& node, const InstanceState& state) {
    std::vector<net::HostPort> ways;
    for (const ServiceState& seen : state.routes) {
        std::vector<std::string> behind = seen.ready;
        behind.insert(behind.end(), seen.not_ready.begin(), seen.not_ready.end());
        // Skip role-based Services: they may route to another pod later.
        if (behind.size() != 1 || pod_of(behind.front()) != node.pod || seen.type == "master" ||
            seen.type == "replicas" || seen.type == "proxy")
            continue;
        const auto service =
            std::ranges::find_if(state.services, [&](const auto& one) { return one.meta.name == seen.name; });
        if (service == state.services.end()) continue;
        const auto port = node.kind == fleet::NodeKind::sentinel ? model::sentinel_port(*service, state)
                                                                 : model::redis_port(*service, state);
        if (!port) continue;
        for (net::HostPort& way : ways_into(*service, *port, state, behind)) ways.push_back(std::move(way));
    }
    // hostNetwork: the pod's address is its machine's.
    if (const kube::Pod* pod = kube::pod_named(state.pods, node.pod);
        pod != nullptr && !pod->ip.empty() && pod->ip == pod->machine_ip)
        ways.push_back(node.address);
    return ways;
}

bool works_outside(const net::HostPort& reported, const fleet::Node& node, const std::vector<net::HostPort>& ways) {
    if (std::ranges::find(ways, reported) != ways.end()) return true;
    const bool is_name = std::ranges::any_of(reported.host, [](unsigned char c) { return std::isalpha(c) != 0; }) &&
                         reported.host.find(':') == std::string::npos;
    if (!is_name || reported.host.find('.') == std::string::npos) return false;
    return reported.host.find(".svc") == std::string::npos && !node.dns_name.starts_with(reported.host);
}

}  // namespace redisctl::clients
