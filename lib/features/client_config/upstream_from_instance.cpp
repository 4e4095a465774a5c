#include "client_config/upstream_from_instance.h"

#include "client_config/haproxy_exchange.h"
#include "client_config/ways_in.h"
#include "model/addresses.h"
#include "model/services.h"
#include "net/certificate.h"
#include "redis/command_facts.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl {

namespace {

using clients::UpstreamService;

clients::UpstreamNode node_of(const Context& context, const fleet::Node& node, const InstanceState& state) {
    clients::UpstreamNode out;
    out.name = node.name;
    out.address = node.address;
    out.also = node.aliases;
    if (!node.pod.empty()) {
        out.stays = model::has_dns_name(node, state);
        if (!node.address.host.empty()) out.also.push_back(node.address);
        if (!node.dns_name.empty()) out.also.push_back({node.dns_name, node.address.port});
        if (out.stays || node.address.host.empty()) out.address.host = node.dns_name;
    }
    const Globals& globals = context.globals();
    out.tls = node.tls.enabled || globals.uses_tls();
    out.tls_name = !globals.sni.empty() ? globals.sni : node.dns_name;
    return out;
}

// Servers and proxies may address a node by a Service of its own.
void add_service_addresses(clients::Upstream& upstream, const InstanceState& state) {
    const model::AddressBook book(state);
    for (const kube::Service& service : state.services) {
        const std::optional<uint16_t> port = model::redis_port(service, state);
        if (!port) continue;
        const net::HostPort name{fmt::format("{}.{}.svc", service.meta.name, service.meta.ns), *port};
        if (service.cluster_ip != "None") upstream.cluster_ip_services.push_back(name);
        const std::optional<size_t> node = book.of_pod(model::pinned_pod(service));
        if (!node || !model::is_per_pod(service, state)) continue;
        std::vector<net::HostPort>& also = upstream.nodes[*node].also;
        also.insert(also.end(), {name, {service.cluster_ip, *port}});
    }
}

// The source of a node's password can be known even if no login is available, as for an absent node.
std::optional<clients::Credential> credential_of(Context& context, const fleet::Node& node) {
    const std::string source = context.password_source(node);
    const Result<std::optional<redis::Login>> login = context.login(node);
    if (login && *login) return clients::Credential{*login, true, source};
    if (login || source == "none") return std::nullopt;
    return clients::Credential{redis::Login{node.acl_user, Secret(), true}, false, source};
}

bool is_certified(const std::string& host, const std::vector<std::string>& names) {
    return names.empty() || std::any_of(names.begin(), names.end(), [&](const std::string& name) {
               return name == host || (name.starts_with("*.") && host.find('.') != std::string::npos &&
                                       host.substr(host.find('.')) == name.substr(1));
           });
}

// `names`: in the certificate that the servers show; empty: none is known.
UpstreamService service_inside(const kube::Service& service, uint16_t port, bool leads,
                               const std::vector<std::string>& names) {
    UpstreamService out{fmt::format("{}.{}.svc", service.meta.name, service.meta.ns), port, leads, service.meta.name,
                        names.empty()};
    const std::string plain = out.host;
    for (const std::string& one : names) {
        const std::string host = one.starts_with("*.") ? service.meta.name + one.substr(1) : one;
        if (host != plain && !host.starts_with(plain + ".")) continue;
        if (!out.certified || host.size() < out.host.size()) out.host = host;
        out.certified = true;
    }
    return out;
}

constexpr const char* release_label = "app.kubernetes.io/instance";

// The Services of an instance, as seen from inside or outside the cluster.
class Services {
  public:
    // `names`: as above.
    Services(const InstanceState& state, From from, const std::vector<std::string>& names)
        : state_(state), from_(from), names_(names) {}

    // The first Service of the type. Prefers one that currently routes to `role`, then one of the instance's release.
    std::optional<UpstreamService> of_type(std::string_view type, std::string_view role) const {
        std::optional<UpstreamService> best;
        std::pair<bool, bool> best_rank;
        for (const ServiceState& seen : state_.routes) {
            if (seen.type != type) continue;
            const kube::Service* service = find(seen.name);
            const auto port = service ? model::redis_port(*service, state_) : std::nullopt;
            if (!port) continue;
            const bool leads = seen.routes_to == role;
            const std::pair rank{leads, !is_of_other_release(*service)};
            if (best && rank <= best_rank) continue;
            if (auto found = see(*service, *port, leads, seen.ready)) {
                best = std::move(found);
                best_rank = rank;
            }
        }
        return best;
    }

    // A Service that exposes the Sentinel port, possibly among others. Prefers one whose name clients can verify, then
    // one with an address.
    std::optional<UpstreamService> of_sentinels() const {
        std::optional<UpstreamService> best;
        for (const ServiceState& seen : state_.routes) {
            const kube::Service* service = find(seen.name);
            const auto port = service ? model::sentinel_port(*service, state_) : std::nullopt;
            if (!port) continue;
            // Skip a per-pod Service: it does not reach all Sentinels.
            const kube::LabelSelector selector{true, service->selector, {}};
            const auto is_selected = [&](const fleet::Node& one) { return selector.selects(one.labels); };
            if (state_.sentinels.size() > 1 && std::ranges::count_if(state_.sentinels, is_selected) == 1) continue;
            auto next = see(*service, *port, true, seen.ready);
            if (!next) continue;
            const bool better = !best || (next->certified && !best->certified) ||
                                (next->certified == best->certified && service->cluster_ip != "None");
            if (better) best = std::move(next);
        }
        return best;
    }

  private:
    // Such as the Service that a migration has moved here: it is deleted with the old release.
    bool is_of_other_release(const kube::Service& service) const {
        const auto release = service.meta.labels.find(release_label);
        if (release == service.meta.labels.end()) return false;
        return std::ranges::none_of(state_.nodes, [&](const NodeState& node) {
            const auto own = node.labels.find(release_label);
            return own != node.labels.end() && own->second == release->second;
        });
    }

    const kube::Service* find(const std::string& name) const {
        const auto found = std::find_if(state_.services.begin(), state_.services.end(),
                                        [&](const kube::Service& one) { return one.meta.name == name; });
        return found == state_.services.end() ? nullptr : &*found;
    }

    std::optional<UpstreamService> see(const kube::Service& service, uint16_t port, bool leads,
                                       const std::vector<std::string>& behind) const {
        if (from_ == From::inside) return service_inside(service, port, leads, names_);
        const std::vector<net::HostPort> ways = clients::ways_into(service, port, state_, behind);
        if (ways.empty()) return std::nullopt;
        return UpstreamService{ways.front().host, ways.front().port, leads, service.meta.name,
                               is_certified(ways.front().host, names_)};
    }

    const InstanceState& state_;
    const From from_;
    const std::vector<std::string>& names_;
};

// Whether a server requires client certificates, which is the default (tls-auth-clients in redis.conf).
bool asks_for_certificate(Context& context, const InstanceState& state) {
    std::vector<fleet::Call> calls;
    for (const NodeState& node : state.nodes)
        if (!node.not_running) calls.push_back({&node, {{"CONFIG", "GET", "tls-auth-clients"}}});
    for (const fleet::Outcome& outcome : context.ask(calls))
        if (outcome.replies && outcome.replies->front().elements.size() == 2)
            return outcome.replies->front().elements[1].text == "yes";
    return true;
}

// Whether the Sentinel flags the master as s_down although it answers redisctl.
bool misses_master(const InstanceState& state, const SentinelState& sentinel) {
    if (!sentinel.master || !redis::has_flag(sentinel.master->flags, "s_down")) return false;
    return std::any_of(state.nodes.begin(), state.nodes.end(),
                       [&](const NodeState& node) { return node.name == sentinel.master_node && node.is_master(); });
}

// The master address that a Sentinel reports, if it is unreachable from outside the cluster.
std::string told_inside(const InstanceState& state) {
    for (const SentinelState& sentinel : state.sentinels)
        for (const NodeState& node : state.nodes) {
            if (!sentinel.master || node.name != sentinel.master_node) continue;
            const net::HostPort reported{sentinel.master->host,
                                         static_cast<uint16_t>(sentinel.master->port.value_or(node.address.port))};
            if (!clients::works_outside(reported, node, clients::ways_to_node(node, state)))
                return net::to_string(reported);
        }
    return {};
}

// Gives each node the first external address that routes only to it. Removes nodes without one.
void go_outside(std::vector<clients::UpstreamNode>& upstream, const auto& nodes, const InstanceState& state,
                const std::vector<std::string>& names) {
    for (size_t i = 0; i < upstream.size(); i++) {
        const std::vector<net::HostPort> ways = clients::ways_to_node(nodes[i], state);
        upstream[i].address = ways.empty() ? net::HostPort() : ways.front();
        upstream[i].stays = true;
        upstream[i].certified = is_certified(upstream[i].address.host, names);
    }
    std::erase_if(upstream, [](const clients::UpstreamNode& node) { return node.address.host.empty(); });
}

}  // namespace

clients::Upstream upstream_of(Context& context, const Observation& observation, size_t i, From from) {
    const InstanceState& state = observation.instances[i];
    const Globals& globals = context.globals();
    clients::Upstream out;
    out.name = state.name;
    out.ns = state.ns;
    out.master = state.masters.agreed;
    out.client_certificate = !globals.cert.empty();
    out.insecure = globals.insecure;
    std::vector<std::string> names;
    for (const NodeState& node : state.nodes) {
        clients::UpstreamNode upstream = node_of(context, node, state);
        if (const auto& view = node.view) {
            upstream.role = view->role;
            upstream.linked = view->role == redis::Role::replica && view->link_up == true;
            out.replicated = out.replicated || upstream.linked;
        }
        out.tls = out.tls || upstream.tls;
        out.client_certificate = out.client_certificate || !node.tls.cert_key.empty();
        if (names.empty()) names = net::dns_names(context.server_certificate(node));
        if (std::optional<clients::Credential> login = credential_of(context, node)) {
            const bool both = out.redis.login && out.redis.read && login->read;
            out.passwords_differ =
                out.passwords_differ || (both && login->login->password != out.redis.login->password);
            if (!out.redis.login || !out.redis.read) out.redis = std::move(*login);
        }
        out.nodes.push_back(std::move(upstream));
    }
    for (const SentinelState& node : state.sentinels) {
        out.sentinels.push_back(node_of(context, node, state));
        out.sentinel_tls = out.sentinel_tls || out.sentinels.back().tls;
        if (node.master)
            out.known_sentinels = std::max(out.known_sentinels, node.master->known_sentinels.value_or(0) + 1);
        out.sentinels_miss_master = out.sentinels_miss_master || misses_master(state, node);
        if (std::optional<clients::Credential> login = credential_of(context, node); login && !out.sentinel.login)
            out.sentinel = std::move(*login);
        if (node.master && out.master_name.empty()) out.master_name = node.master->name;
    }
    if (out.tls && out.client_certificate) out.client_certificate = asks_for_certificate(context, state);
    add_service_addresses(out, state);
    out.outside = from == From::outside && out.in_kubernetes();
    const Services services(state, out.outside ? From::outside : From::inside, names);
    out.master_service = services.of_type("master", "master");
    if (!out.master_service && state.nodes.size() == 1) out.master_service = services.of_type("all", "master");
    // Only a proxy that was seen to reach the master is offered: another one may be for reads.
    if (auto proxy = services.of_type("proxy", "master"); proxy && proxy->leads_there)
        out.proxy_service = std::move(proxy);
    out.replica_service = services.of_type("replicas", "replica");
    if (!out.sentinels.empty()) out.sentinel_service = services.of_sentinels();
    if (out.outside) {
        go_outside(out.nodes, state.nodes, state, names);
        go_outside(out.sentinels, state.sentinels, state, names);
        out.told_inside = told_inside(state);
    }
    return out;
}

void add_server_rules(Context& context, const InstanceState& state,
                      const std::vector<clients::HaproxyBackend>& backends, clients::Upstream& upstream) {
    std::vector<redis::Request> requests{{"ACL", "LIST"}, {"INFO", "replication"}};
    for (const std::string& name : clients::commands_of_checks(backends, upstream))
        requests.push_back(redis::command_info_request({name}));
    std::vector<fleet::Call> calls;
    for (const NodeState& node : state.nodes)
        if (!node.not_running) calls.push_back({&node, requests});
    clients::ServerRules& rules = upstream.rules;
    std::optional<redis::AclUsers> common;
    for (const fleet::Outcome& outcome : context.ask(calls)) {
        if (!outcome.replies) continue;
        const std::vector<redis::Value>& replies = *outcome.replies;
        const redis::AclUsers users = redis::read_acl_users(replies[0]).value_or(redis::AclUsers());
        common = !common || *common == users ? users : redis::AclUsers();
        if (!replies[1].is_error())
            rules.replication_info_bytes = std::max(rules.replication_info_bytes, replies[1].text.size());
        for (size_t i = 2; i < replies.size(); i++) {
            if (replies[i].elements.size() != 1) continue;
            // [name, arity, flags, first key, last key, step, categories (from 6.0 on), …]
            const redis::Value& entry = replies[i].elements.front();
            auto& categories = rules.commands[requests[i].back()];
            if (categories || !redis::is_known(entry)) continue;
            categories.emplace();
            if (entry.elements.size() > 6)
                for (const redis::Value& one : entry.elements[6].elements) categories->push_back(one.text);
        }
    }
    rules.users = common.value_or(redis::AclUsers());
}

}  // namespace redisctl
