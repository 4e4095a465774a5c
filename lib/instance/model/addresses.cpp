#include "model/addresses.h"

#include "base/text.h"
#include "model/services.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace redisctl::model {

std::string first_dns_label(std::string_view host) {
    return std::string(host.substr(0, host.find('.')));
}

bool is_host_name(std::string_view host) {
    return host.find(':') == host.npos && host.find_first_not_of("0123456789.") != host.npos;
}

std::string plain_host(std::string_view host) {
    auto text = lower(host);
    if (!text.empty() && text.back() == '.') text.pop_back();
    if (auto at = text.find(".svc"); at != std::string::npos && (at + 4 == text.size() || text[at + 4] == '.'))
        text.resize(at);
    if (text.compare(0, 7, "::ffff:") == 0 && text.find('.') != std::string::npos) text.erase(0, 7);
    return is_loopback(text) ? "127.0.0.1" : text;
}

namespace {

std::string key(std::string_view host, int64_t port) {
    return plain_host(host) + " " + std::to_string(port);
}

// A name without a namespace resolves only inside its own namespace.
std::string within(const std::string& ns, std::string_view name) {
    return ns + "/" + std::string(name);
}

// A pod's DNS names, from the shortest to the one that includes the namespace.
std::vector<std::string> names_of(const fleet::Node& node) {
    if (node.pod.empty()) return {};
    std::vector<std::string> names = {within(node.ns, node.pod)};
    auto full = plain_host(node.dns_name);
    if (full.size() <= node.ns.size() + 1) return names;
    names.push_back(within(node.ns, full.substr(0, full.size() - node.ns.size() - 1)));
    names.push_back(full);
    return names;
}

// The cluster IP and the DNS names of a Service.
std::vector<std::string> hosts_of(const kube::Service& service) {
    std::vector<std::string> hosts{plain_host(service.meta.name),
                                   plain_host(service.meta.name + "." + service.meta.ns)};
    if (!service.cluster_ip.empty() && service.cluster_ip != "None") hosts.push_back(plain_host(service.cluster_ip));
    return hosts;
}

}  // namespace

bool has_dns_name(const fleet::Node& node, const InstanceState& state) {
    if (node.dns_name.empty() || !state.services_known) return !node.dns_name.empty();
    const std::string governing = node.dns_name.substr(node.pod.size() + 1);
    return std::ranges::any_of(state.services, [&](const kube::Service& service) {
        return service.meta.name + "." + service.meta.ns + ".svc" == governing;
    });
}

bool is_host_of(const kube::Service& service, std::string_view host) {
    return std::ranges::count(hosts_of(service), plain_host(host)) > 0;
}

AddressBook AddressBook::of_sentinels(const InstanceState& state) {
    InstanceState as_nodes;
    static_cast<fleet::InstanceResources&>(as_nodes) = state;
    for (const SentinelState& sentinel : state.sentinels) {
        NodeState& node = as_nodes.add_node(sentinel);
        if (!sentinel.view) continue;
        node.view = redis::NodeView();
        node.view->run_id = sentinel.view->run_id;
        node.view->tcp_port = sentinel.view->tcp_port;
    }
    return AddressBook(as_nodes);
}

AddressBook::AddressBook(const InstanceState& state) {
    std::unordered_map<std::string, size_t> by_run_id;
    for (size_t i = 0; i < state.nodes.size(); i++) {
        const auto& view = state.nodes[i].view;
        bool known = view && !view->run_id.empty();
        first_.push_back(known ? by_run_id.try_emplace(view->run_id, i).first->second : i);
    }
    for (size_t i = 0; i < state.nodes.size(); i++) {
        const auto& node = state.nodes[i];
        std::set<int64_t> ports = {node.address.port};
        // A server behind a forwarded port reports its listening port. For pods, the two ports are equal.
        if (const auto& view = state.nodes[i].view; view && view->tcp_port && !node.pod.empty())
            ports.insert(*view->tcp_port);
        std::vector<std::string> hosts = names_of(node);
        if (!node.address.host.empty()) hosts.push_back(node.address.host);
        for (auto port : ports)
            for (const auto& host : hosts) {
                add(by_address_, key(host, port), i);
                if (!state.other_system.empty()) add(by_system_[node.of_other_system], key(host, port), i);
            }
        for (const auto& alias : node.aliases) add(by_address_, key(alias.host, alias.port), i);
        if (!node.pod.empty()) by_pod_.try_emplace(node.pod, i);
    }
    add_services(state);
}

void AddressBook::add(Index& index, std::string key, size_t node) {
    auto [it, fresh] = index.try_emplace(std::move(key), first_[node]);
    if (!fresh && it->second != first_[node]) it->second.reset();
}

void AddressBook::add_services(const InstanceState& state) {
    std::map<std::string, std::set<size_t>> behind, withdrawn;
    for (const auto& slice : state.slices)
        for (const auto& endpoint : slice.endpoints) {
            const std::optional<size_t> node = of_pod(endpoint.pod);
            if (!node) continue;
            if (endpoint.ready)
                behind[slice.service].insert(first_[*node]);
            else if (state.nodes[*node].terminating || state.nodes[*node].worker.is_not_ready)
                withdrawn[slice.service].insert(first_[*node]);
        }
    // Open connections still lead to the pod that a Service has lost.
    behind.merge(withdrawn);
    for (const auto& service : state.services) {
        auto& nodes = behind[service.meta.name];
        // A Service for one pod names that pod also while it is not ready.
        if (const auto node = of_pod(pinned_pod(service))) nodes.insert(first_[*node]);
        if (nodes.size() != 1) continue;
        for (std::string& host : hosts_of(service)) add(by_service_, std::move(host), *nodes.begin());
    }
}

std::optional<size_t> AddressBook::find(std::string_view host, int64_t port, const fleet::Node& speaker) const {
    if (host.empty()) return std::nullopt;
    auto plain = plain_host(host);
    if (plain == "127.0.0.1" && !speaker.address.host.empty()) plain = plain_host(speaker.address.host);
    for (const Index* index : {&by_system_[speaker.of_other_system], &by_address_}) {
        if (index->empty()) continue;
        if (auto it = index->find(key(plain, port)); it != index->end()) return it->second;
        if (auto it = index->find(key(within(speaker.ns, plain), port)); it != index->end()) return it->second;
    }
    if (auto it = by_service_.find(plain); it != by_service_.end()) return it->second;
    return std::nullopt;
}

std::optional<size_t> AddressBook::of_pod(std::string_view pod) const {
    auto it = by_pod_.find(pod);
    return it == by_pod_.end() ? std::nullopt : it->second;
}

bool are_different_servers(const std::set<std::string>& names, const InstanceState& state) {
    const auto may_be_same = [&](const std::string& first, const std::string& second) {
        const auto a = net::parse_host_port(first, 0), b = net::parse_host_port(second, 0);
        if (state.node(first) || state.node(second) || !a || !b || a->port != b->port) return false;
        const std::string one = plain_host(a->host) + ".", other = plain_host(b->host) + ".";
        return is_host_name(a->host) != is_host_name(b->host) || one.starts_with(other) || other.starts_with(one);
    };
    for (const std::string& first : names)
        for (const std::string& second : names)
            if (first < second && !may_be_same(first, second)) return true;
    return false;
}

const fleet::Instance* monitored_instance(const std::vector<fleet::Instance>& instances, const fleet::Node& sentinel,
                                          const std::vector<redis::SentinelMaster>& masters) {
    std::map<std::string, std::map<const fleet::Instance*, int>> votes;  // by the master's name
    for (const fleet::Instance& instance : instances) {
        if (instance.ns != sentinel.ns) continue;
        const AddressBook book{InstanceState(instance)};
        for (const redis::SentinelMaster& master : masters) {
            int& count = votes[master.name][&instance];
            count += book.find(master.host, master.port.value_or(0), sentinel) ? 1 : 0;
            if (!master.memory) continue;
            for (const redis::Remembered& replica : master.memory->replicas)
                count += book.find(replica.host, replica.port.value_or(0), sentinel) ? 1 : 0;
        }
    }
    std::set<const fleet::Instance*> winners;
    for (const auto& [name, counts] : votes) {
        int most = 1;
        for (const auto& [instance, count] : counts) most = std::max(most, count);
        for (const auto& [instance, count] : counts)
            if (count == most) winners.insert(instance);
    }
    return winners.size() == 1 ? *winners.begin() : nullptr;
}

}  // namespace redisctl::model
