#include "model/replication.h"

#include "base/text.h"
#include "fleet/relay_port.h"
#include "model/addresses.h"
#include "model/lag.h"

#include <algorithm>

namespace redisctl::model {

namespace {

using redis::AttachedReplica;
using redis::NodeView;
using redis::Role;

// The master lists a replica under its replica-announce-ip, regardless of the connection's source address.
bool announces(const NodeState& node, const AttachedReplica& line) {
    if (!node.settings || !node.view) return false;
    const AttachedReplica announced = redis::as_announced(*node.settings, *node.view);
    return !announced.host.empty() && lower(announced.host) == lower(line.host) && announced.port == line.port;
}

// A service mesh connects to Redis from inside the pod: Istio from 127.0.0.6, others from 127.0.0.1.
bool is_sidecar_line(const fleet::Node& master, const AttachedReplica& line) {
    return !master.pod.empty() && !is_loopback(master.address.host) && is_loopback(line.host);
}

bool may_follow_master(const InstanceState& state, const NodeState& node) {
    return node.is_replica() && (node.master_node.empty() || node.master_node == state.masters.current);
}

using ReplicaLines = std::vector<const AttachedReplica*>;

// `lines` and the `replicas` are those that no address has matched.
const AttachedReplica* line_by_elimination(const fleet::Node& master, const ReplicaLines& lines, size_t replicas) {
    if (lines.empty() || lines.size() != replicas) return nullptr;
    if (lines.size() == 1) return lines.front();
    // Behind sidecars the master's entries are indistinguishable, so each replica gets the worst one.
    const auto via_sidecar = [&](const auto* line) { return is_sidecar_line(master, *line); };
    if (!std::ranges::all_of(lines, via_sidecar)) return nullptr;
    return std::ranges::max(lines, {},
                            [](const auto* line) { return std::pair(line->state != "online", line->lag_seconds); });
}

// A linked replica has an online entry, so a broken replica need not be matched with what it has left in the list.
const AttachedReplica* line_among_linked(const fleet::Node& master, ReplicaLines lines,
                                         const std::vector<const NodeState*>& replicas) {
    constexpr int64_t missed_acks_seconds = 3;
    // A hung replica stays online until repl-timeout. Only a sidecar's entry is dropped on that suspicion, because its
    // address is never used.
    std::erase_if(lines, [&](const AttachedReplica* line) {
        return line->state != "online" || (is_sidecar_line(master, *line) && line->lag_seconds > missed_acks_seconds);
    });
    const auto linked = std::ranges::count_if(replicas, &NodeState::is_connected_replica);
    return line_by_elimination(master, lines, static_cast<size_t>(linked));
}

std::optional<std::vector<int64_t>> numbers_of(std::string_view version) {
    std::vector<int64_t> numbers;
    for (const std::string_view part : split(version, '.')) {
        const auto digits = part.substr(0, part.find_first_not_of("0123456789"));
        const auto number = parse_int(digits);
        if (!number) return std::nullopt;
        numbers.push_back(*number);
        if (digits.size() != part.size()) break;  // 8.0.0-rc1
    }
    while (!numbers.empty() && numbers.back() == 0) numbers.pop_back();
    return numbers;
}

}  // namespace

const AttachedReplica* line_of(const InstanceState& state, std::string_view replica) {
    const auto master = state.index_of(state.masters.current), wanted = state.index_of(replica);
    const NodeView* view = state.view_of(state.masters.current);
    if (!master || !wanted || view == nullptr) return nullptr;
    const AddressBook book(state);
    std::vector<const AttachedReplica*> strange, own;
    std::vector<bool> has_line(state.nodes.size());
    for (const AttachedReplica& line : view->replicas) {
        auto i = book.find(line.host, line.port, state.nodes[*master]);
        if (is_sidecar_line(state.nodes[*master], line)) i.reset();
        for (size_t n = 0; !i && n < state.nodes.size(); n++)
            if (announces(state.nodes[n], line)) i = n;
        if (!i)
            strange.push_back(&line);
        else if (book.first_of(*i) == book.first_of(*wanted))
            own.push_back(&line);
        if (i) has_line[book.first_of(*i)] = true;
    }
    // A reconnected replica may be listed twice for a while. Prefer the entry that is online.
    const auto online = std::ranges::find_if(own, [](const auto* line) { return line->state == "online"; });
    if (!own.empty()) return online == own.end() ? own.front() : *online;

    std::vector<const NodeState*> unlisted;
    for (size_t n = 0; n < state.nodes.size(); n++)
        if (book.first_of(n) == n && !has_line[n] && may_follow_master(state, state.nodes[n]))
            unlisted.push_back(&state.nodes[n]);
    // A remaining entry is never that of a silent node or of another node's replica.
    const NodeState& node = state.nodes[*wanted];
    if (!may_follow_master(state, node)) return nullptr;
    // Only one replica is behind a relay. Its peers reach this master through that replica, such as by their Service.
    if (!node.master_node.empty() && fleet::is_relay_port(node.view->master_port.value_or(0)))
        std::erase_if(unlisted, [](const NodeState* other) { return other->master_node.empty(); });
    if (node.is_connected_replica())
        if (const AttachedReplica* line = line_among_linked(state.nodes[*master], strange, unlisted)) return line;
    return line_by_elimination(state.nodes[*master], strange, unlisted.size());
}

bool is_listed_via_sidecar(const InstanceState& state, std::string_view replica) {
    const AttachedReplica* line = line_of(state, replica);
    return line != nullptr && is_sidecar_line(state.nodes[*state.index_of(state.masters.current)], *line);
}

std::optional<Gap> gap_of(const InstanceState& state, std::string_view replica) {
    const NodeState *master = state.node(state.masters.current), *node = state.node(replica);
    if (master == nullptr || node == nullptr || !master->view || !node->view) return std::nullopt;
    if (!same_history(*node->view, *master->view) || node->view->is_resyncing) return std::nullopt;
    if (!master->earlier || !master->later || !node->earlier || !node->later) return std::nullopt;
    return Gap{std::max<int64_t>(0, master->earlier->offset - node->earlier->offset),
               std::max<int64_t>(0, master->later->offset - node->later->offset)};
}

std::optional<bool> at_least(std::string_view version, std::string_view other) {
    const auto a = numbers_of(version), b = numbers_of(other);
    if (!a || !b) return std::nullopt;
    return *a >= *b;
}

bool is_in_full_resync(const InstanceState& state, std::string_view replica) {
    const NodeView* view = state.view_of(replica);
    if (view == nullptr || view->role != Role::replica) return false;
    const redis::AttachedReplica* line = line_of(state, replica);
    return view->is_resyncing || (line != nullptr && line->state != "online");
}

bool has_waiting_replica(const redis::NodeView& master) {
    const auto is_waiting = [](const redis::AttachedReplica& line) { return line.state != "online"; };
    return std::ranges::any_of(master.replicas, is_waiting);
}

bool spans_machines(const InstanceState& state) {
    const auto is_remote = [](const std::string& host) { return !host.empty() && !is_loopback(host); };
    for (const NodeState& node : state.nodes) {
        const Result<NodeView>& view = node.view;
        if (view && (is_remote(node.address.host) || is_remote(view->master_host) ||
                     std::ranges::any_of(view->replicas, is_remote, &AttachedReplica::host)))
            return true;
    }
    return false;
}

bool writes_pass_fence(std::string_view version) {
    return at_least(version, "6.0.17") == false ||
           (at_least(version, "6.2") == true && at_least(version, "6.2.7") == false);
}

}  // namespace redisctl::model
