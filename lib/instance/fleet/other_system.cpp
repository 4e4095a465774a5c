#include "fleet/other_system.h"

#include <algorithm>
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
    return std::ranges::any_of(instance.nodes, &Node::of_other_system) ||
           std::ranges::any_of(instance.sentinels, &Node::of_other_system);
}

}  // namespace redisctl::fleet
