#include "changes/plan/same_system.h"

#include "base/text.h"
#include "topology/addresses.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::changes {

namespace {

std::string key_of(const std::string& name) {
    const auto address = net::parse_host_port(name, 0);
    return address && address->port != 0 ? server_key(*address) : name;
}

}  // namespace

std::string server_key(const net::HostPort& address) {
    return topology::is_loopback(address.host) ? fmt::format("localhost:{}", address.port)
                                               : lower(net::to_string(address));
}

SystemId system_of(const Plan& plan) {
    SystemId id{plan.context, plan.ns, plan.instance, {}};
    const auto add = [&](const std::string& name) {
        if (!name.empty()) id.servers.insert(key_of(name));
    };
    for (const std::string& name : {plan.from, plan.to, plan.replica, plan.master}) add(name);
    for (const std::string& name : plan.others) add(name);
    for (const std::string& name : plan.sentinels) add(name);
    for (const auto& [node, addresses] : plan.addresses)
        for (const std::string& address : addresses) add(address);
    for (const auto& [node, run_id] : plan.baseline.run_ids) add(run_id);
    return id;
}

SystemId system_of(const fleet::Instance& instance, const topology::Picture& picture) {
    SystemId id{"", instance.ns, instance.name, {}};
    for (const std::vector<fleet::Node>* nodes : {&instance.nodes, &instance.sentinels})
        for (const fleet::Node& node : *nodes) {
            id.servers.insert(key_of(node.name));
            id.servers.insert(server_key(node.address));
            for (const net::HostPort& alias : node.aliases) id.servers.insert(server_key(alias));
        }
    for (const topology::NodePicture& node : picture.nodes)
        if (node.view && !node.view->run_id.empty()) id.servers.insert(node.view->run_id);
    return id;
}

bool same_system(const SystemId& a, const SystemId& b) {
    const auto fits = [](const std::string& one, const std::string& other) {
        return one.empty() || other.empty() || one == other;
    };
    if (!a.ns.empty() || !b.ns.empty()) return a.ns == b.ns && a.instance == b.instance && fits(a.context, b.context);
    if (a.servers.empty() || b.servers.empty()) return a.instance == b.instance;
    return std::ranges::any_of(a.servers, [&](const std::string& one) { return b.servers.contains(one); });
}

}  // namespace redisctl::changes
