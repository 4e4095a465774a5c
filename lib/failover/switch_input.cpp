#include "failover/switch_input.h"

#include "base/text.h"
#include "failover/node_address.h"
#include "kube/managed_by.h"
#include "topology/addresses.h"
#include "topology/home.h"
#include "topology/role_labels.h"
#include "topology/services.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::failover {

namespace {

constexpr const char* component_label = "app.kubernetes.io/component";

std::string joined(const std::string& host, int64_t port) {
    return fmt::format("{}:{}", host, port);
}

void add_once(std::vector<std::string>& list, std::string text) {
    if (std::find(list.begin(), list.end(), text) == list.end()) list.push_back(std::move(text));
}

std::string setting_text(const NodeFacts& node, std::string_view name) {
    const std::string* value = setting(node, name);
    return value == nullptr ? "" : *value;
}

// Every address by which a server calls this node: its own, the master's line of it, what its replicas follow.
std::vector<std::string> addresses_of(const Facts& facts, size_t index) {
    const fleet::Node& node = facts.instance.nodes[index];
    std::vector<std::string> all;
    add_once(all, joined(node.address.host, node.address.port));
    for (const net::HostPort& alias : node.aliases) add_once(all, joined(alias.host, alias.port));
    if (!node.dns_name.empty())
        for (const char* domain : {"", ".cluster.local"})
            add_once(all, joined(node.dns_name + domain, node.address.port));
    if (!facts.picture.nodes[index].view || node.name != facts.master)
        if (const redis::AttachedReplica* line = line_of(facts, node.name))
            add_once(all, joined(line->host, line->port));
    for (const topology::NodePicture& other : facts.picture.nodes)
        if (other.view && other.master_node == node.name && other.view->master_port)
            add_once(all, joined(other.view->master_host, *other.view->master_port));
    return all;
}

// All but the history that is compared with.
Baseline baseline_of(const Facts& facts, const std::string& to) {
    Baseline baseline;
    for (size_t i = 0; i < facts.nodes.size(); i++)
        if (facts.nodes[i].view) baseline.run_ids[facts.instance.nodes[i].name] = facts.nodes[i].view->run_id;
    if (const NodeFacts* target = facts.find(to)) {
        baseline.sync_full = redis::count_of(target->info, "sync_full").value_or(0);
        baseline.sync_partial_ok = redis::count_of(target->info, "sync_partial_ok").value_or(0);
    }
    return baseline;
}

// Where replicas follow a pod by its name they go on doing so: an IP is gone with the pod's next restart.
void follow_by_name(const Facts& facts, const SwitchNode& old, SwitchNode& target) {
    if (old.pod.empty() || target.pod.empty() || !facts.instance.other_system.empty()) return;
    for (const topology::NodePicture& node : facts.picture.nodes) {
        if (!node.view || node.master_node != old.name || !node.view->master_host.starts_with(old.pod + ".")) continue;
        target.host = target.pod + node.view->master_host.substr(old.pod.size());
        target.port = node.view->master_port.value_or(target.port);
        add_once(target.addresses, joined(target.host, target.port));
        return;
    }
}

// Plain hosts whose replicas follow the master by a name. That the user calls the master by the same name shows that
// the user's names are also valid on the servers.
void keep_host_name(const Facts& facts, size_t old, size_t target, SwitchNode& node) {
    const auto is_name = [](const std::string& host) {
        return topology::is_host_name(host) && !topology::is_loopback(host);
    };
    const fleet::Node &master = facts.instance.nodes[old], &replica = facts.instance.nodes[target];
    if (!replica.pod.empty() || is_name(node.host) || !is_name(replica.address.host) || !is_name(node.followed_host) ||
        lower(node.followed_host) != lower(master.address.host))
        return;
    node.host = replica.address.host;
    add_once(node.addresses, joined(node.host, node.port));
}

// The one that is told to promote needs nobody's vote for it, so any that is not in tilt will do.
std::optional<SentinelWatch> watch_of(const Facts& facts, size_t target) {
    SentinelWatch watch;
    const topology::AddressBook book(facts.instance, answers_of(facts));
    for (size_t i = 0; i < facts.sentinels.size(); i++) {
        const SentinelFacts& sentinel = facts.sentinels[i];
        if (!sentinel.word) continue;
        const redis::SentinelMaster& said = sentinel.word->master;
        watch.epoch = std::max(watch.epoch, said.config_epoch.value_or(0));
        const int64_t down_after = said.down_after_ms.value_or(0);
        if (watch.sentinels.empty() || down_after < watch.down_after_ms) watch.down_after_ms = down_after;
        const auto& memory = sentinel.word->memory;
        NotifySentinels::Hello& word = watch.words.emplace_back(
            hello_for(sentinel.name, said, memory ? memory->sentinels : std::vector<redis::Remembered>()));
        for (const redis::Remembered& replica : sentinel.word->replicas) {
            if (book.find(replica.host, replica.port.value_or(0), facts.instance.sentinels[i]) != target) continue;
            word.host = replica.host;
            word.port = replica.port.value_or(0);
            if (replica.reported_role == "master") watch.mistaken.push_back(sentinel.name);
        }
        watch.sentinels.push_back(sentinel.name);
        watch.master = sentinel.word->master.name;
        if (watch.leader.empty() && sentinel.word->tilt != true) watch.leader = sentinel.name;
    }
    if (watch.sentinels.empty()) return std::nullopt;
    return watch;
}

// A Service that selects the master's component can only be led elsewhere by the pod's name; at home it selects the
// component again, as the chart wrote it. The same selector: there is nothing to move.
std::map<std::string, std::string> selector_for(const Facts& facts, const std::map<std::string, std::string>& from,
                                                const std::string& new_pod) {
    std::map<std::string, std::string> to = from;
    const bool by_component = facts.picture.traits().home == topology::Home::master_component;
    const auto pinned = to.find(std::string(kube::pod_name_label)), component = to.find(component_label);
    const auto node = std::ranges::find(facts.instance.nodes, new_pod, &fleet::Node::pod);
    const bool at_home =
        by_component && node != facts.instance.nodes.end() && topology::has_master_component(node->labels);
    if (pinned != to.end()) {
        pinned->second = new_pod;
        if (!at_home) return to;
        to.erase(pinned);
        to[component_label] = node->labels.at(component_label);
    } else if (by_component && component != to.end() && !at_home) {
        to.erase(component);
        to[std::string(kube::pod_name_label)] = new_pod;
    }
    return to;
}

net::HostPort customary_address(const Facts& facts, size_t index) {
    const fleet::Node& self = facts.instance.nodes[index];
    const std::string& pod = self.pod;
    // What its own replicas call it may mean nothing in the other system's namespace, and no name of a
    // cluster means anything to a plain host.
    if (!facts.instance.other_system.empty() && !pod.empty()) {
        const auto name = std::ranges::find(self.aliases, self.dns_name, &net::HostPort::host);
        return name != self.aliases.end() && !facts.instance.ns.empty() ? *name : self.address;
    }
    std::optional<net::HostPort> by_custom;
    for (size_t i = 0; i < facts.nodes.size(); i++) {
        const auto& view = facts.nodes[i].view;
        if (i == index || !view || view->role != redis::Role::replica || !view->master_port) continue;
        const std::string& followed = facts.picture.nodes[i].master_node;
        if (followed == self.name) return {view->master_host, static_cast<uint16_t>(*view->master_port)};
        const std::optional<size_t> other = facts.index_of(followed);
        if (!other || pod.empty()) continue;
        const std::string head = facts.instance.nodes[*other].pod + ".";
        if (view->master_host.starts_with(head))
            by_custom = net::HostPort{pod + view->master_host.substr(head.size() - 1),
                                      static_cast<uint16_t>(*view->master_port)};
    }
    if (by_custom) return *by_custom;
    // An IP is gone with the pod's next restart; this chart's pods have names.
    if (facts.picture.traits().follows_names && !self.dns_name.empty()) return {self.dns_name, self.address.port};
    return self.address;
}

}  // namespace

SwitchNode switch_node_for(const Facts& facts, size_t index) {
    const fleet::Node& node = facts.instance.nodes[index];
    const NodeFacts& known = facts.nodes[index];
    SwitchNode player;
    player.name = node.name;
    player.pod = node.pod;
    player.uid = node.uid;
    player.host = node.address.host;
    player.port = node.address.port;
    player.addresses = addresses_of(facts, index);
    if (node.name != facts.master)
        // What the servers themselves call it: an address that only we can use (NAT, a tunnel) is no use to them.
        if (const redis::AttachedReplica* line = line_of(facts, node.name)) {
            player.host = player.listed_host = line->host;
            player.port = player.listed_port = line->port;
        }
    if (!known.view) return player;
    if (const auto usable = address_for_others(facts, index, {player.host, static_cast<uint16_t>(player.port)})) {
        player.host = usable->host, player.port = usable->port;
        add_once(player.addresses, joined(player.host, player.port));
    }
    player.online_replicas = std::ranges::count(known.view->replicas, "online", &redis::AttachedReplica::state);
    player.can_pause = at_least(known.view->version, "6.2") == true && ability(known, "client|pause") == Ability::yes &&
                       known.modules && known.modules->empty();
    player.run_id = known.view->run_id;
    player.version = known.view->version;
    player.followed_host = known.view->master_host;
    player.followed_port = known.view->master_port.value_or(0);
    player.min_replicas = setting_text(known, "min-replicas-to-write");
    player.min_replicas_lag = setting_text(known, "min-replicas-max-lag");
    player.priority = known.view->priority.value_or(player.priority);
    player.has_config_file = !known.view->config_file.empty();
    player.exits_as_replica = known.view->save_failed && setting_text(known, ignore_disk_errors) == "no";
    return player;
}

std::vector<MovedLabel> labels_to_move(const Facts& facts, size_t old, size_t target) {
    const std::string& says = facts.picture.nodes[old].role_label;
    if (topology::says_master(says) != true) return {};
    const size_t equals = says.find('=');
    MovedLabel label;
    label.key = says.substr(0, equals);
    label.master = label.old_value = says.substr(equals + 1);
    const kube::Labels& labels = facts.instance.nodes[target].labels;
    if (const auto found = labels.find(label.key); found != labels.end())
        label.replica = label.new_value = found->second;
    if (label.replica == label.master) label.replica.clear();
    for (size_t i = 0; i < facts.instance.nodes.size(); i++)
        if (i != old && i != target && facts.picture.nodes[i].role_label == says)
            label.wrongly.push_back(facts.instance.nodes[i].pod);
    for (const kube::Service& service : facts.instance.services) {
        const auto selected = service.selector.find(label.key);
        if (selected == service.selector.end() || selected->second != label.master) continue;
        label.services.push_back(service.meta.name);
        if (std::ranges::any_of(service.meta.owners, &kube::OwnerReference::controller))
            label.is_reconciled = !facts.picture.traits().has_operator();
    }
    return {label};
}

std::vector<MovedService> services_to_move(const Facts& facts, const std::string& new_pod,
                                           std::vector<std::string>& notes) {
    std::vector<MovedService> moved;
    for (const topology::ServicePicture& picture : facts.picture.services) {
        if (picture.type != "master") continue;
        const auto service = std::ranges::find_if(
            facts.instance.services, [&](const kube::Service& one) { return one.meta.name == picture.name; });
        if (service == facts.instance.services.end()) continue;
        MovedService move{picture.name, {service->selector.begin(), service->selector.end()}, {}};
        move.to = selector_for(facts, move.from, new_pod);
        if (move.to == move.from) continue;
        if (const auto owner = std::ranges::find_if(service->meta.owners, &kube::OwnerReference::controller);
            owner != service->meta.owners.end()) {
            notes.push_back(
                fmt::format("Service {0} will not be updated, because {1} {2} controls it: writes through the Service "
                            "fail until the controller points it at {3}; if that does not happen, edit {1} {2}",
                            picture.name, owner->kind, owner->name, new_pod));
            continue;
        }
        moved.push_back(std::move(move));
        if (const std::string manager = kube::managed_by(service->meta); !manager.empty())
            notes.push_back(kube::put_back_note("Service " + picture.name, manager, "its selector"));
    }
    return moved;
}

SwitchInput switch_input_for(const Facts& facts, const std::string& target_name) {
    SwitchInput input;
    input.instance = facts.picture.name;
    input.ns = facts.picture.ns;
    input.system = facts.picture.system;
    input.config_stays = facts.picture.config_stays();
    const std::optional<size_t> old = facts.index_of(facts.master), target = facts.index_of(target_name);
    for (size_t i = 0; i < facts.instance.nodes.size(); i++) {
        if (i == old)
            input.old = switch_node_for(facts, i);
        else if (i == target)
            input.target = switch_node_for(facts, i);
        else if (facts.nodes[i].view)
            input.others.push_back(switch_node_for(facts, i));
        else
            input.notes.push_back(
                fmt::format("{} does not respond and will not be reconfigured", facts.instance.nodes[i].name));
    }
    input.baseline = baseline_of(facts, target_name);
    if (const redis::NodeView* view = facts.view_of(target_name)) input.baseline.replid = view->replid;
    if (target) input.watch = watch_of(facts, *target);
    input.old_lost_role = facts.lost_role;
    input.has_operator = facts.picture.traits().has_operator();
    if (old && target) {
        input.old.lacks_tls_to_follow = lacks_tls_to_follow(facts.nodes[*old], facts.nodes[*target]);
        // Sentinels send the others to the address that they know.
        if (!input.watch) follow_by_name(facts, input.old, input.target);
        if (!input.watch) keep_host_name(facts, *old, *target, input.target);
        for (const NodeFacts* node : {&facts.nodes[*old], &facts.nodes[*target]})
            if (node->latency)
                input.round_trip_ms =
                    std::max(input.round_trip_ms, std::chrono::floor<Millis>(node->latency->fastest).count());
        // A proxy checks every node; applications that end with QUIT rarely do.
        if (facts.nodes[*old].health_check_interval)
            input.proxy_interval_ms = facts.nodes[*target].health_check_interval.value_or(Millis(0)).count();
        if (const auto& view = facts.nodes[*old].view; view && !facts.lost_role) input.baseline.replid = view->replid;
        input.labels = labels_to_move(facts, *old, *target);
    }
    // Also where the old master's pod is gone, or on its way: the one that comes after it has the same name.
    if (target) input.services = services_to_move(facts, input.target.pod, input.notes);
    for (const kube::Service& service : facts.instance.services)
        if (const auto port = topology::redis_port(service, facts.instance); port && service.cluster_ip != "None")
            input.service_addresses[service.meta.name] = net::to_string(net::HostPort{service.cluster_ip, *port});
    input.home = topology::home_pod(facts.instance, facts.picture.system);
    if (input.home.empty()) return input;
    for (const kube::Service& service : facts.instance.services)
        if (service.meta.annotations.contains(drift_annotation)) input.annotated.push_back(service.meta.name);
    if (input.home != input.target.pod)
        input.notes.push_back(fmt::format(
            "this chart assigns roles at every start: a restart of {} creates a second master, and any other restarted "
            "pod replicates from {}. Before any restart, drain or helm upgrade, run: {}; in the meantime, run: {}",
            input.home, input.home, Hint("return-home"), Hint("guard")));
    if (!input.services.empty())
        input.notes.push_back(facts.picture.traits().home == topology::Home::master_component
                                  ? "helm upgrade merges the chart's selector with the one set by redisctl: the "
                                    "Services then have no endpoints until you run " +
                                        Hint("return-home")
                                  : "helm upgrade resets the selectors of the Services");
    return input;
}

net::HostPort address_to_follow(const Facts& facts, const std::string& node) {
    const size_t index = *facts.index_of(node);
    const net::HostPort address = customary_address(facts, index);
    return address_for_others(facts, index, address).value_or(address);
}

Plan begin_plan(const Facts& facts, std::string command, const std::string& to) {
    Plan plan = plan_about(facts.picture, std::move(command));
    plan.to = to;
    for (size_t i = 0; i < facts.nodes.size(); i++) {
        const std::string& name = facts.instance.nodes[i].name;
        plan.addresses[name] = switch_node_for(facts, i).addresses;
        if (name != to) plan.others.push_back(name);
    }
    plan.baseline = baseline_of(facts, to);
    if (facts.find(to) == nullptr) return plan;
    const net::HostPort address = address_to_follow(facts, to);
    add_once(plan.addresses[to], joined(address.host, address.port));
    return plan;
}

}  // namespace redisctl::failover
