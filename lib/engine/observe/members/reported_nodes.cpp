#include "observe/members/reported_nodes.h"

#include "base/reasons.h"
#include "base/text.h"
#include "model/addresses.h"
#include "net/resolve.h"
#include "observe/members/foreign_nodes.h"
#include "observe/members/heard_sentinels.h"
#include "observe/members/own_address.h"
#include "observe/members/remembered_nodes.h"
#include "observe/members/silent_addresses.h"
#include "redis/client_list.h"
#include "redis/info_fields.h"
#include "redis/node_view.h"
#include "redis/sentinel_view.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace redisctl::observe {

namespace {

using redis::Role;

std::vector<net::HostPort> reported_by(const redis::NodeView& view, const fleet::Node& node) {
    std::vector<net::HostPort> addresses;
    if (!view.master_host.empty() && view.master_port && !redis::is_parked(view))
        addresses.push_back(as_we_see(view.master_host, view.master_port, node));
    // Without a port it is no server: somebody takes a backup (fleet/snapshot).
    for (const redis::AttachedReplica& replica : view.replicas)
        if (replica.port != 0) addresses.push_back(as_we_see(replica.host, replica.port, node));
    return addresses;
}

// Whether the Sentinel lists the node as this master, or as one of its replicas.
bool is_monitored_as(const fleet::Node& node, const redis::SentinelMaster& master, const fleet::Node& sentinel) {
    const auto is_node = [&](const auto& entry) { return known_as(node, as_we_see(entry.host, entry.port, sentinel)); };
    return is_node(master) || (master.memory && std::ranges::any_of(master.memory->replicas, is_node));
}

// The names under which the Sentinels monitor the hosts that the user gave. Empty unless they monitor every host.
std::set<std::string> master_names_of_hosts(const fleet::Instance& instance, const Views& views) {
    std::set<std::string> names;
    for (const fleet::Node& host : instance.nodes) {
        if (!host.named) continue;
        std::set<std::string> of_host;
        for (size_t i = 0; i < views.sentinels.size(); i++) {
            if (!views.sentinels[i]) continue;
            for (const redis::SentinelMaster& master : views.sentinels[i]->masters)
                if (is_monitored_as(host, master, instance.sentinels[i])) of_host.insert(master.name);
        }
        if (of_host.empty()) return {};
        names.merge(of_host);
    }
    return names;
}

// The masters that the Sentinels watch under the wanted name; more than one name needs --master-name.
Result<std::vector<net::HostPort>> named_by_sentinels(const fleet::Instance& instance, const Views& views,
                                                      const std::string& wanted) {
    std::vector<net::HostPort> addresses;
    std::set<std::string> names;
    bool one_each = true;
    for (size_t i = 0; i < views.sentinels.size(); i++) {
        if (!views.sentinels[i]) continue;
        one_each = one_each && views.sentinels[i]->masters.size() <= 1;
        for (const redis::SentinelMaster& master : views.sentinels[i]->masters) {
            names.insert(master.name);
            if (master.port && (wanted.empty() || master.name == wanted))
                addresses.push_back(as_we_see(master.host, master.port, instance.sentinels[i]));
        }
    }
    // Sentinels that give one master different names are one system with a fault.
    const bool is_one_master =
        names.size() == 1 ||
        (one_each && !addresses.empty() && std::ranges::count(addresses, addresses.front()) == std::ssize(addresses));
    if (names.empty() || (wanted.empty() && is_one_master)) return addresses;
    const std::string list = fmt::format("{}", fmt::join(names, ", "));
    const std::set<std::string> of_hosts = master_names_of_hosts(instance, views);
    const std::string meant =
        of_hosts.size() == 1 ? *of_hosts.begin() : only_nearest(wanted, {names.begin(), names.end()}).value_or("NAME");
    const Hint with_name = Hint::again("--master-name", meant);
    if (wanted.empty())
        return fail(ErrorCode::not_found, "the Sentinels monitor more than one master", "monitored masters: " + list,
                    with_name);
    if (!names.contains(wanted))
        return fail(ErrorCode::not_found, fmt::format("no Sentinel monitors a master named {}", wanted),
                    "monitored masters: " + list, with_name);
    if (!of_hosts.empty() && !of_hosts.contains(wanted))
        return fail(wrong_master_name(instance.nodes.front(), wanted, *of_hosts.begin()));
    return addresses;
}

void drop(fleet::Instance& instance, Views& views, size_t node, size_t is_really) {
    instance.nodes[is_really].aliases.push_back(instance.nodes[node].address);
    instance.nodes.erase(instance.nodes.begin() + static_cast<std::ptrdiff_t>(node));
    views.nodes.erase(views.nodes.begin() + static_cast<std::ptrdiff_t>(node));
}

bool listed_by_master(const fleet::Instance& instance, const Views& views, size_t replica) {
    for (size_t m = 0; m < instance.nodes.size(); m++) {
        if (!views.nodes[m]) continue;
        for (const redis::AttachedReplica& line : views.nodes[m]->replicas)
            if (known_as(instance.nodes[replica], as_we_see(line.host, line.port, instance.nodes[m]))) return true;
    }
    return false;
}

// Nodes from `first` on were reported; those that turn out to be one that we had are dropped.
void drop_known(fleet::Instance& instance, Views& views, size_t first) {
    std::map<std::string, size_t> by_run_id;
    for (size_t i = 0; i < instance.nodes.size();) {
        const Result<redis::NodeView>& view = views.nodes[i];
        const bool telling = view && !view->run_id.empty();
        const size_t node = telling ? by_run_id.try_emplace(view->run_id, i).first->second : i;
        if (node == i || i < first) {
            i++;
            continue;
        }
        // A Sentinel also keeps a replica's former addresses. The present one is the name that the user expects.
        if (instance.nodes[node].remembered && !listed_by_master(instance, views, node) &&
            listed_by_master(instance, views, i)) {
            std::swap(instance.nodes[node].name, instance.nodes[i].name);
            std::swap(instance.nodes[node].address, instance.nodes[i].address);
        }
        drop(instance, views, i, node);
    }
}

bool is_reported(const fleet::Instance& instance, const Views& views, const net::HostPort& address) {
    for (size_t i = 0; i < instance.nodes.size(); i++)
        if (views.nodes[i] && std::ranges::count(reported_by(*views.nodes[i], instance.nodes[i]), address) > 0)
            return true;
    return false;
}

// The user has named a node, and also a proxy or virtual IP that leads to it. A switch would take them for two masters.
// The name that stays is one that a flag uses, or else one that the other nodes use.
void merge_named_duplicates(const Context& context, fleet::Instance& instance, Views& views) {
    const auto rank = [&](size_t i) {
        const fleet::Node& node = instance.nodes[i];
        return std::pair(std::ranges::count(context.globals().named_nodes, node.name) > 0,
                         is_reported(instance, views, node.address));
    };
    for (size_t later = instance.nodes.size(); later-- > 1;)
        for (size_t earlier = 0; earlier < later; earlier++) {
            const Result<redis::NodeView>&one = views.nodes[earlier], &other = views.nodes[later];
            if (!one || !other || one->run_id.empty() || one->run_id != other->run_id) continue;
            if (rank(later) > rank(earlier)) std::swap(instance.nodes[earlier], instance.nodes[later]);
            drop(instance, views, later, earlier);
            break;
        }
}

// A master lists a replica under its replica-announce-ip, or else under the source address of the link.
net::HostPort own_address_in(const std::vector<redis::Value>& replies, const fleet::Node& node,
                             const redis::NodeView& view) {
    const redis::InfoFields settings = redis::read_pairs(replies.front(), "CONFIG GET").value_or(redis::InfoFields());
    redis::AttachedReplica own = redis::as_announced(settings, view);
    const auto links = redis::read_client_list(replies.back());
    if (own.host.empty() && links && !links->empty())
        if (const auto source = net::parse_host_port(links->front().local_address, 0)) own.host = source->host;
    return as_we_see(own.host, own.port, node);
}

// Asks only the linked replicas that no node lists under a known address.
OwnAddresses ask_own_addresses(Context& context, const fleet::Instance& instance, const Views& views) {
    std::vector<size_t> unlisted;
    std::vector<fleet::Call> calls;
    for (size_t i = 0; i < instance.nodes.size(); i++) {
        if (!views.nodes[i] || views.nodes[i]->role != Role::replica || views.nodes[i]->link_up != true) continue;
        if (listed_by_master(instance, views, i)) continue;
        unlisted.push_back(i);
        calls.push_back(
            {&instance.nodes[i], {{"CONFIG", "GET", "replica-announce-*"}, {"CLIENT", "LIST", "TYPE", "master"}}});
    }
    OwnAddresses own;
    if (calls.empty()) return own;
    const std::vector<fleet::Outcome> outcomes = ask_with_retry(context, calls);
    for (size_t k = 0; k < unlisted.size(); k++) {
        const fleet::Node& node = instance.nodes[unlisted[k]];
        if (outcomes[k].replies) own[node.name] = own_address_in(*outcomes[k].replies, node, *views.nodes[unlisted[k]]);
    }
    return own;
}

// On its own machine, a server in protected mode answers at the loopback address, and refuses the one of its replicas.
void drop_protected_aliases(fleet::Instance& instance, Views& views, size_t named) {
    for (size_t i = instance.nodes.size(); i-- > named;) {
        const net::HostPort address = instance.nodes[i].address;
        const bool is_protected = !views.nodes[i] && views.nodes[i].error().reason == reasons::denied;
        if (!is_protected || !net::is_this_machine(address.host)) continue;
        for (size_t local = 0; local < named; local++) {
            const Result<redis::NodeView>& view = views.nodes[local];
            if (!view || !model::is_loopback(instance.nodes[local].address.host) || view->tcp_port != address.port)
                continue;
            drop(instance, views, i, local);
            break;
        }
    }
}

// Also decides whose password each address gets. While one instance replicates from the other, each reports a node of
// the other, possibly under an address that the user has not named.
std::vector<net::HostPort> collect_reported(Context& context, const fleet::Instance& instance, const Views& views) {
    fleet::KnownHosts& hosts = context.known_hosts();
    std::optional<OwnAddresses> own;
    std::vector<net::HostPort> addresses;
    for (size_t reporter = 0; reporter < instance.nodes.size(); reporter++) {
        if (!views.nodes[reporter]) continue;
        for (const net::HostPort& address : reported_by(*views.nodes[reporter], instance.nodes[reporter])) {
            addresses.push_back(address);
            if (!hosts.has_two_instances() || any_known_as(instance.nodes, address)) continue;
            if (!own) own = ask_own_addresses(context, instance, views);
            const size_t member = find_owner(address, instance.nodes, views, *own).value_or(reporter);
            hosts.add_reported(address, instance.nodes[member]);
        }
    }
    return addresses;
}

void drop_silent_aliases(Context& context, fleet::Instance& instance, Views& views, size_t named) {
    const auto responds = [](const Result<redis::NodeView>& view) { return view.has_value(); };
    if (std::all_of(views.nodes.begin() + static_cast<std::ptrdiff_t>(named), views.nodes.end(), responds)) return;
    const OwnAddresses own = ask_own_addresses(context, instance, views);
    while (const std::optional<ProvenAlias> alias = find_proven_alias(instance.nodes, views, named, own))
        drop(instance, views, alias->silent, alias->owner);
}

}  // namespace

net::HostPort as_we_see(const std::string& host, std::optional<int64_t> port, const fleet::Node& reporter) {
    // Debian resolves a machine's own name to 127.0.1.1.
    const bool is_own = host == "127.0.0.1" || host == "::1" || host == "localhost" ||
                        (model::is_loopback(host) && !model::is_loopback(reporter.address.host));
    return {is_own ? reporter.address.host : host, static_cast<uint16_t>(port.value_or(0))};
}

const redis::SentinelMaster* watched_master(const redis::SentinelView& view, const std::string& name) {
    const auto master = std::ranges::find_if(
        view.masters, [&](const redis::SentinelMaster& one) { return name.empty() || one.name == name; });
    return master == view.masters.end() ? nullptr : &*master;
}

bool known_as(const fleet::Node& node, const net::HostPort& address) {
    return node.address == address ||
           std::find(node.aliases.begin(), node.aliases.end(), address) != node.aliases.end();
}

bool any_known_as(const std::vector<fleet::Node>& nodes, const net::HostPort& address) {
    return std::ranges::any_of(nodes, [&](const fleet::Node& node) { return known_as(node, address); });
}

Result<void> ask_reported_nodes(Context& context, std::vector<fleet::Instance>& instances, std::vector<Views>& views) {
    constexpr int max_rounds = 4;  // a replica chain is rarely deeper
    fleet::Instance& instance = instances.front();
    if (context.needs_own_addresses && !context.has_two_systems())
        merge_named_duplicates(context, instance, views.front());
    const size_t named = instance.nodes.size();
    RememberedNodes remembered(context, context.globals().master_name);
    for (int round = 0; round < max_rounds; round++) {
        add_aliases_by_id(instance, views.front());
        std::vector<net::HostPort> addresses;
        // A migration names both masters, whatever Sentinels call them.
        if (!context.has_two_systems()) {
            TRY_ASSIGN(addresses, named_by_sentinels(instance, views.front(), context.globals().master_name));
        }
        addresses.append_range(collect_reported(context, instance, views.front()));
        const size_t before = instance.nodes.size();
        for (const net::HostPort& address : addresses)
            if (!any_known_as(instance.nodes, address))
                instance.nodes.push_back(fleet::host_node(address, fleet::NodeKind::redis));
        remembered.add_to(instance, views.front());
        if (instance.nodes.size() == before) break;
        ask_views(context, instances, views);
        drop_known(instance, views.front(), before);
    }
    // Whoever names several hosts names the nodes themselves.
    if (context.needs_own_addresses && named == 1) use_own_address(context, instance, views.front());
    if (context.needs_own_addresses) pin_named_masters(context, instance, views.front());
    drop_protected_aliases(instance, views.front(), named);
    drop_silent_aliases(context, instance, views.front(), named);
    set_strangers_apart(context, instance, views.front(), named);
    // With --sentinel, the Sentinels name the replicas before their master does. That order must not change a verdict.
    for (size_t i = 0; i < instance.nodes.size(); i++)
        if (instance.nodes[i].remembered && listed_by_master(instance, views.front(), i))
            instance.nodes[i].remembered = false;
    return {};
}

}  // namespace redisctl::observe
