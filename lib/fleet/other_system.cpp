#include "fleet/other_system.h"

#include "kube/spotahome.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace redisctl::fleet {

namespace {

Result<std::vector<net::HostPort>> parse_all(const std::vector<std::string>& hosts, uint16_t default_port) {
    std::vector<net::HostPort> parsed;
    for (const std::string& text : hosts) {
        TRY_ASSIGN(net::HostPort host, net::parse_host_port(text, default_port));
        parsed.push_back(std::move(host));
    }
    return parsed;
}

}  // namespace

Result<std::vector<net::HostPort>> OtherSystem::addresses() const {
    return parse_all(hosts, 6379);
}

Result<std::vector<net::HostPort>> OtherSystem::sentinel_addresses() const {
    return parse_all(sentinels, 26379);
}

void mark_as_other(Instance& instance, const std::string& place) {
    for (std::vector<Node>* nodes : {&instance.nodes, &instance.sentinels})
        for (Node& node : *nodes) {
            node.of_other_system = true;
            if (!place.empty()) node.name = place + "/" + node.name;
        }
}

bool is_other(const Instance& instance) {
    const auto marked = [](const Node& node) { return node.of_other_system; };
    return std::ranges::any_of(instance.nodes, marked) || std::ranges::any_of(instance.sentinels, marked);
}

namespace {

// Plain hosts are asked for whomever they report, and know a pod by any of its names.
void call_by_names(Node& node) {
    std::string name = node.dns_name;  // redis-0.redis-headless.shop.svc
    for (size_t end = name.size(); end != name.npos; end = name.rfind('.', end - 1))
        node.aliases.push_back({name.substr(0, end), node.address.port});
    if (!name.empty()) node.aliases.push_back({name + ".cluster.local", node.address.port});
}

// The name of a pod means something only where its StatefulSet's Service is there; an operator may have made none.
void call_by_service(Instance& instance) {
    for (Node& node : instance.nodes)
        for (const kube::Service& service : instance.services)
            if (node.dns_name.starts_with(node.pod + "." + service.meta.name + "."))
                for (const char* domain : {"", ".cluster.local"})
                    node.aliases.push_back({node.dns_name + domain, node.address.port});
}

}  // namespace

void join_systems(Instance& instance, Instance other, bool in_one_cluster) {
    if (in_one_cluster)
        for (Instance* one : {&instance, &other}) call_by_service(*one);
    if (instance.ns.empty())
        for (Node& node : other.nodes) call_by_names(node);
    std::ranges::move(other.nodes, std::back_inserter(instance.nodes));
    std::ranges::move(other.sentinels, std::back_inserter(instance.sentinels));
    instance.other_system = other.name;
    instance.services.clear();
    instance.slices.clear();
    instance.pods.clear();
    // The operator's label leads to the password.
    for (Node& node : instance.nodes)
        std::erase_if(node.labels, [](const auto& label) { return label.first != kube::failover_label; });
}

}  // namespace redisctl::fleet
