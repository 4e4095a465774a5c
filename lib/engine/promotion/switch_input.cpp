#include "promotion/switch_input.h"

#include "fleet/grouping.h"
#include "model/addresses.h"
#include "model/hardening.h"
#include "model/home.h"
#include "model/replication.h"
#include "model/role_labels.h"
#include "model/routes.h"
#include "model/services.h"
#include "promotion/master_address.h"
#include "promotion/node_address.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::failover {

namespace {

std::string joined(const std::string& host, int64_t port) {
    return fmt::format("{}:{}", host, port);
}

void add_once(std::vector<std::string>& list, std::string text) {
    if (std::find(list.begin(), list.end(), text) == list.end()) list.push_back(std::move(text));
}

std::string setting_text(const NodeState& node, std::string_view name) {
    const std::string* value = node.find_setting(name);
    return value == nullptr ? "" : *value;
}

// Every address that servers use for this node: its own, the one in the master's INFO, and those its replicas follow.
std::vector<std::string> addresses_of(const InstanceState& state, size_t index) {
    const NodeState& node = state.nodes[index];
    std::vector<std::string> all;
    add_once(all, joined(node.address.host, node.address.port));
    for (const net::HostPort& alias : node.aliases) add_once(all, joined(alias.host, alias.port));
    if (!node.dns_name.empty())
        for (const char* domain : {"", ".cluster.local"})
            add_once(all, joined(node.dns_name + domain, node.address.port));
    if ((!state.nodes[index].view || node.name != state.masters.current) && !is_listed_via_sidecar(state, node.name))
        if (const redis::AttachedReplica* line = line_of(state, node.name))
            add_once(all, joined(line->host, line->port));
    for (const NodeState& other : state.nodes)
        if (other.view && other.master_node == node.name && other.view->master_port)
            add_once(all, joined(other.view->master_host, *other.view->master_port));
    return all;
}

// The baseline, except for the replication history to compare with.
Baseline baseline_of(const InstanceState& state, const std::string& to) {
    Baseline baseline;
    for (const NodeState& node : state.nodes)
        if (node.view) baseline.run_ids[node.name] = node.view->run_id;
    if (const NodeState* target = state.node(to)) {
        baseline.keys = redis::keys_by_database(target->info);
        baseline.sync_full = redis::count_of(target->info, "sync_full").value_or(0);
        baseline.sync_partial_ok = redis::count_of(target->info, "sync_partial_ok").value_or(0);
    }
    return baseline;
}

// A forced failover needs no votes, so any Sentinel that is not in TILT mode can lead it.
std::optional<SentinelWatch> watch_of(const InstanceState& state, size_t target) {
    SentinelWatch watch;
    const model::AddressBook book(state);
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.details) continue;
        const redis::SentinelMaster& said = sentinel.details->master;
        watch.epoch = std::max(watch.epoch, said.config_epoch.value_or(0));
        const int64_t down_after = said.down_after_ms.value_or(0);
        if (watch.sentinels.empty() || down_after < watch.down_after_ms) watch.down_after_ms = down_after;
        const auto& memory = sentinel.details->memory;
        NotifySentinels::Hello& word = watch.words.emplace_back(
            hello_for(sentinel.name, said, memory ? memory->sentinels : std::vector<redis::Remembered>()));
        for (const redis::Remembered& replica : sentinel.details->replicas) {
            if (book.find(replica.host, replica.port.value_or(0), sentinel) != target) continue;
            word.host = replica.host;
            word.port = replica.port.value_or(0);
            if (replica.reported_role == "master") watch.mistaken.push_back(sentinel.name);
        }
        watch.sentinels.push_back(sentinel.name);
        watch.master = sentinel.details->master.name;
        if (watch.leader.empty() && sentinel.details->tilt != true) watch.leader = sentinel.name;
    }
    if (watch.sentinels.empty()) return std::nullopt;
    return watch;
}

// The role label, and whatever else the master's Services select the old master by.
kube::Labels labels_of_master(const InstanceState& state, size_t old, size_t target) {
    const std::vector<NodeState>& nodes = state.nodes;
    kube::Labels labels;
    if (const std::string& says = state.nodes[old].role_label; model::says_master(says) == true)
        labels.emplace(says.substr(0, says.find('=')), says.substr(says.find('=') + 1));
    for (const kube::Service* service : model::master_services(state)) {
        const bool keeps_selector = model::selector_for(state, *service, nodes[target]) == service->selector;
        if (!keeps_selector || !fleet::selects(service->selector, nodes[old].labels)) continue;
        for (const std::string& key : model::unmatched_keys(service->selector, nodes[target].labels))
            labels.emplace(key, service->selector.at(key));
    }
    return labels;
}

MovedLabel moved_label(const InstanceState& state, size_t old, size_t target, const std::string& key,
                       const std::string& value) {
    const std::vector<NodeState>& nodes = state.nodes;
    MovedLabel label;
    label.key = key;
    label.master = label.old_value = value;
    if (const auto found = nodes[target].labels.find(key); found != nodes[target].labels.end())
        label.replica = label.new_value = found->second;
    if (label.replica == label.master) label.replica.clear();
    for (size_t i = 0; i < nodes.size(); i++)
        if (i != old && i != target && fleet::selects({{key, value}}, nodes[i].labels))
            label.wrongly.push_back(nodes[i].pod);
    for (const kube::Service& service : state.services) {
        if (!fleet::selects({{key, value}}, service.selector)) continue;
        label.services.push_back(service.meta.name);
        if (std::ranges::any_of(service.meta.owners, &kube::OwnerReference::controller))
            label.is_reconciled = !state.traits().has_operator();
    }
    return label;
}

// The new master also needs a role label that a Service selects and the old master has lost.
void add_lost_labels(const InstanceState& state, size_t old, size_t target, std::vector<MovedLabel>& labels) {
    for (const kube::Service* service : model::master_services(state)) {
        const std::string selected = model::role_label(service->selector, model::movable_role_keys(state));
        if (model::says_master(selected) != true) continue;
        const std::string key = selected.substr(0, selected.find('='));
        const std::string& value = service->selector.at(key);
        const auto has_it = [&](size_t node) { return fleet::selects({{key, value}}, state.nodes[node].labels); };
        if (has_it(old) || has_it(target) || std::ranges::count(labels, key, &MovedLabel::key) > 0) continue;
        labels.push_back(moved_label(state, old, target, key, value));
        labels.back().old_value.clear();
    }
}

std::vector<MovedService> services_to_pin(const InstanceState& state, const NodeState& old, const SwitchInput& input) {
    std::vector<MovedService> pins;
    if (!old.labels.contains(kube::pod_name_label)) return pins;
    for (const kube::Service& service : state.services) {
        const std::string& name = service.meta.name;
        const bool is_moved = std::ranges::count(input.services, name, &MovedService::name) > 0;
        if (is_moved || !fleet::selects(service.selector, old.labels)) continue;
        MovedService pin{name, {service.selector.begin(), service.selector.end()}, {}};
        pin.to = pin.from;
        for (const MovedLabel& label : input.labels) pin.to.erase(label.key);
        if (pin.to == pin.from) continue;
        pin.to[std::string(kube::pod_name_label)] = old.pod;
        pins.push_back(std::move(pin));
    }
    return pins;
}

}  // namespace

SwitchNode switch_node_for(const InstanceState& state, size_t index) {
    const NodeState& node = state.nodes[index];
    const NodeState& known = state.nodes[index];
    SwitchNode participant;
    participant.name = node.name;
    participant.pod = node.pod;
    participant.uid = node.uid;
    participant.host = node.address.host;
    participant.port = node.address.port;
    participant.addresses = addresses_of(state, index);
    if (node.name != state.masters.current && !is_listed_via_sidecar(state, node.name))
        // Use the address that the servers report: they may be unable to reach redisctl's (NAT, a tunnel).
        if (const redis::AttachedReplica* line = line_of(state, node.name)) {
            participant.host = participant.listed_host = line->host;
            participant.port = participant.listed_port = line->port;
        }
    if (!known.view) return participant;
    if (const auto usable =
            address_for_others(state, index, {participant.host, static_cast<uint16_t>(participant.port)})) {
        participant.host = usable->host, participant.port = usable->port;
        add_once(participant.addresses, joined(participant.host, participant.port));
    }
    participant.online_replicas = std::ranges::count(known.view->replicas, "online", &redis::AttachedReplica::state);
    participant.can_pause = model::at_least(known.view->version, "6.2") == true &&
                            ability(known, "client|pause") == model::Ability::yes && known.writing_modules &&
                            known.writing_modules->empty();
    participant.run_id = known.view->run_id;
    participant.version = known.view->version;
    participant.followed_host = known.view->master_host;
    participant.followed_port = known.view->master_port.value_or(0);
    participant.min_replicas = setting_text(known, "min-replicas-to-write");
    // An emergency failover goes on without CONFIG GET, and must still undo a fence. INFO shows whether one is set.
    if (!known.settings && ability(known, "config|set") == model::Ability::yes)
        participant.min_replicas = known.view->good_replicas ? "1" : "0";
    participant.min_replicas_lag = setting_text(known, "min-replicas-max-lag");
    participant.priority = known.view->priority.value_or(participant.priority);
    participant.has_config_file = !known.view->config_file.empty();
    participant.exits_as_replica = known.view->save_failed && setting_text(known, ignore_disk_errors) == "no";
    return participant;
}

std::vector<MovedLabel> labels_to_move(const InstanceState& state, size_t old, size_t target) {
    std::vector<MovedLabel> labels;
    for (const auto& [key, value] : labels_of_master(state, old, target))
        labels.push_back(moved_label(state, old, target, key, value));
    return labels;
}

std::vector<MovedService> services_to_move(const InstanceState& state, const std::string& new_pod,
                                           std::vector<std::string>& notes) {
    std::vector<MovedService> moved;
    const auto node = std::ranges::find(state.nodes, new_pod, &fleet::Node::pod);
    if (node == state.nodes.end()) return moved;
    for (const kube::Service* service : model::master_services(state)) {
        const std::string& name = service->meta.name;
        const kube::Labels to = model::selector_for(state, *service, *node);
        if (to == service->selector) continue;
        MovedService move{name, {service->selector.begin(), service->selector.end()}, {to.begin(), to.end()}};
        if (model::pinned_pod(*service).empty()) move.original = model::selector_text(service->selector);
        // Only a StatefulSet gives its pods that label.
        if (to.contains(kube::pod_name_label) && !node->labels.contains(kube::pod_name_label))
            move.pod_to_label = new_pod;
        if (const auto owner = std::ranges::find_if(service->meta.owners, &kube::OwnerReference::controller);
            owner != service->meta.owners.end()) {
            notes.push_back(
                fmt::format("Service {0} will not be updated, because {1} {2} controls it: writes through the Service "
                            "fail until the controller points it at {3}; if that does not happen, edit {1} {2}",
                            name, owner->kind, owner->name, new_pod));
            continue;
        }
        moved.push_back(std::move(move));
    }
    return moved;
}

SwitchInput switch_input_for(const InstanceState& state, const std::string& target_name) {
    SwitchInput input;
    input.instance = state.name;
    input.ns = state.ns;
    input.system = state.system;
    input.config_stays = state.config_stays();
    input.is_hardened = model::is_hardened(state);
    const std::optional<size_t> old = state.index_of(state.masters.current), target = state.index_of(target_name);
    for (size_t i = 0; i < state.nodes.size(); i++) {
        if (i == old)
            input.old = switch_node_for(state, i);
        else if (i == target)
            input.target = switch_node_for(state, i);
        else if (state.nodes[i].view)
            input.others.push_back(switch_node_for(state, i));
        else
            input.notes.push_back(fmt::format("{} does not respond and will not be reconfigured", state.nodes[i].name));
    }
    input.baseline = baseline_of(state, target_name);
    if (const redis::NodeView* view = state.view_of(target_name)) input.baseline.replid = view->replid;
    if (target) input.watch = watch_of(state, *target);
    input.old_lost_role = state.masters.lost_role;
    input.old_worker_has_failed = old && state.nodes[*old].worker.has_failed();
    input.has_operator = state.traits().has_operator();
    // Sentinels send the others to the address that they know, and a migration has its own route.
    if (target && !input.watch && state.other_system.empty()) {
        const net::HostPort address = address_to_follow(state, target_name).direct;
        input.target.host = address.host;
        input.target.port = address.port;
        add_once(input.target.addresses, joined(address.host, address.port));
    }
    if (old && target) {
        input.old.lacks_tls_to_follow = lacks_tls_to_follow(state.nodes[*old], state.nodes[*target]);
        for (const NodeState* node : {&state.nodes[*old], &state.nodes[*target]})
            if (node->latency)
                input.round_trip_ms =
                    std::max<int64_t>(input.round_trip_ms, std::chrono::floor<Millis>(node->latency->fastest).count());
        // A proxy checks every node; applications that end with QUIT rarely do.
        if (state.nodes[*old].health_check_interval)
            input.proxy_interval_ms = state.nodes[*target].health_check_interval.value_or(Millis(0)).count();
        if (const auto& view = state.nodes[*old].view; view && !state.masters.lost_role)
            input.baseline.replid = view->replid;
        input.labels = labels_to_move(state, *old, *target);
        add_lost_labels(state, *old, *target, input.labels);
    }
    // Also if the old master's pod is gone, because its replacement has the same name.
    if (target) input.services = services_to_move(state, input.target.pod, input.notes);
    if (old) input.pins = services_to_pin(state, state.nodes[*old], input);
    input.misrouted = model::replicas_behind_master_services(state);
    // Its Service also routes to a pod that is not ready.
    if (input.is_hardened && old && state.nodes[*old].is_replica()) input.misrouted.insert(state.nodes[*old].name);
    for (const kube::Service& service : state.services)
        if (const auto port = model::redis_port(service, state); port && service.cluster_ip != "None")
            input.service_addresses[service.meta.name] = net::to_string(net::HostPort{service.cluster_ip, *port});
    for (const MovedService& service : input.services)
        if (!service.to.contains(std::string(kube::pod_name_label))) input.restored.push_back(service.name);
    if (!state.proxies.empty() && input.proxy_interval_ms == 0)
        input.notes.push_back(fmt::format(
            "clients of Service {} also wait until its proxy notices the new master, which can take several of its "
            "health checks; the reported time does not include that",
            state.proxies.front().service));
    input.scripts = script_patches(state, target_name);
    input.home = model::home_pod(state, state.system);
    if (input.home.empty() && !model::is_hardened(state)) return input;
    for (const kube::Service& service : state.services)
        if (service.meta.annotations.contains(drift_annotation)) input.annotated.push_back(service.meta.name);
    return input;
}

Plan begin_plan(const InstanceState& state, std::string command, const std::string& to) {
    Plan plan = plan_about(state, std::move(command));
    plan.to = to;
    for (size_t i = 0; i < state.nodes.size(); i++) {
        const std::string& name = state.nodes[i].name;
        plan.addresses[name] = switch_node_for(state, i).addresses;
        if (name != to) plan.others.push_back(name);
    }
    plan.baseline = baseline_of(state, to);
    if (state.node(to) == nullptr) return plan;
    const net::HostPort address = address_to_follow(state, to).direct;
    add_once(plan.addresses[to], joined(address.host, address.port));
    return plan;
}

}  // namespace redisctl::failover
