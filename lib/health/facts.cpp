#include "health/facts.h"

#include "base/text.h"
#include "topology/addresses.h"
#include "topology/graph.h"
#include "topology/lag.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace redisctl::failover {

namespace {

using redis::AttachedReplica;
using redis::NodeView;
using redis::Role;

// Whom a replica follows, as far as nobody we heard is behind that name.
std::string silent_master(const Facts& facts, size_t replica) {
    const NodeView& view = *facts.nodes[replica].view;
    const std::string& name = facts.picture.nodes[replica].master_node;
    if (!name.empty()) return facts.view_of(name) == nullptr ? name : std::string();
    if (view.master_host.empty() || facts.instance.stranger_over(facts.instance.nodes[replica].name)) return {};
    const int64_t port = view.master_port.value_or(0);
    // It may have been silent when the picture was made, and answer now.
    for (size_t i = 0; i < facts.nodes.size(); i++) {
        const fleet::Node& node = facts.instance.nodes[i];
        if (node.address.host != view.master_host || node.address.port != port) continue;
        return facts.nodes[i].view ? std::string() : node.name;
    }
    return fmt::format("{}:{}", view.master_host, port);
}

// Whom it follows leads back to it, and all Sentinels that watch go on calling it the master: a manifest made it a
// replica at its start. In a circle that none of them speaks for, nobody knows who was the master.
bool circles_as_their_master(const Facts& facts, size_t start) {
    const std::string& name = facts.instance.nodes[start].name;
    bool named = false;
    for (const topology::SentinelPicture& sentinel : facts.picture.sentinels) {
        if (!sentinel.master) continue;
        if (sentinel.master_node != name) return false;
        named = true;
    }
    if (!named) return false;
    const topology::Answers answers = answers_of(facts);
    const topology::AddressBook book(facts.instance, answers);
    const auto loops = topology::make_graph(facts.instance, answers, book).loops;
    const size_t first = book.first_of(start);
    return std::ranges::any_of(loops,
                               [&](const auto& circle) { return std::ranges::find(circle, first) != circle.end(); });
}

// replica-announce-ip is what the master lists, whatever it connects from.
bool announces(const NodeFacts& node, const AttachedReplica& line) {
    if (!node.settings || !node.view) return false;
    const AttachedReplica announced = redis::as_announced(node.settings->values, *node.view);
    return !announced.host.empty() && lower(announced.host) == lower(line.host) && announced.port == line.port;
}

// A service mesh connects to Redis from inside the pod: Istio from 127.0.0.6, others from 127.0.0.1.
bool is_sidecar_line(const fleet::Node& master, const AttachedReplica& line) {
    return !master.pod.empty() && !topology::is_loopback(master.address.host) && topology::is_loopback(line.host);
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

bool is_closed(const NodeFacts& node) {
    return !node.view &&
           (node.view.error().code == ErrorCode::unauthenticated || node.view.error().code == ErrorCode::forbidden);
}

}  // namespace

topology::Answers answers_of(const Facts& facts) {
    topology::Answers answers;
    for (const NodeFacts& node : facts.nodes) answers.nodes.push_back(node.view);
    return answers;
}

std::optional<size_t> Facts::index_of(std::string_view name) const {
    for (size_t i = 0; i < instance.nodes.size(); i++)
        if (instance.nodes[i].name == name) return i;
    return std::nullopt;
}

const NodeFacts* Facts::find(std::string_view name) const {
    const auto i = index_of(name);
    return i ? &nodes[*i] : nullptr;
}

const NodeView* Facts::view_of(std::string_view name) const {
    const NodeFacts* node = find(name);
    return node != nullptr && node->view ? &*node->view : nullptr;
}

const health::Inspection* Facts::inspection_of(std::string_view name) const {
    const auto found = inspections.find(name);
    return found == inspections.end() ? nullptr : &found->second;
}

std::vector<std::string> Facts::names() const {
    std::vector<std::string> result;
    for (const fleet::Node& node : instance.nodes) result.push_back(node.name);
    return result;
}

std::optional<size_t> keeps_us_out(const Facts& facts) {
    const auto closed = std::ranges::find_if(facts.nodes, is_closed);
    if (closed == facts.nodes.end()) return std::nullopt;
    return static_cast<size_t>(closed - facts.nodes.begin());
}

const Error* denied_everywhere(const Facts& facts) {
    const bool all = !facts.nodes.empty() && std::ranges::all_of(facts.nodes, is_closed);
    return all ? &facts.nodes.front().view.error() : nullptr;
}

std::optional<Error> no_node_read(const Facts& facts) {
    const auto was_read = [](const NodeFacts& node) { return node.view.has_value(); };
    if (facts.nodes.empty() || std::ranges::any_of(facts.nodes, was_read)) return std::nullopt;
    const Error& error = facts.nodes.front().view.error();
    std::string hint = error.hint.empty() ? Hint("status").text() : error.hint;
    return Error{ErrorCode::refused, fmt::format("cannot determine which node of {} is the master", facts.picture.name),
                 "no node could be read: " + error.message, std::move(hint), "NO_MASTER"};
}

void find_master(Facts& facts) {
    std::set<std::string> run_ids, candidates;
    std::string parked;
    for (size_t i = 0; i < facts.nodes.size(); i++) {
        const Result<NodeView>& view = facts.nodes[i].view;
        if (!view) continue;
        if (view->role == Role::master && run_ids.insert(view->run_id).second)
            candidates.insert(facts.instance.nodes[i].name);
        if (view->role != Role::replica) continue;
        if (redis::is_parked(*view))
            parked = facts.instance.nodes[i].name;
        else if (std::string name = silent_master(facts, i); !name.empty())
            candidates.insert(std::move(name));
    }
    facts.master.clear();
    facts.why_no_master.clear();
    if (candidates.size() == 1)
        facts.master = *candidates.begin();
    else if (const std::optional<size_t> closed = keeps_us_out(facts); candidates.empty() && closed)
        facts.why_no_master = fmt::format("{} denies access: {}", facts.instance.nodes[*closed].name,
                                          facts.nodes[*closed].view.error().message);
    else if (candidates.empty() && !parked.empty())
        facts.why_no_master = fmt::format("{} was the master until an operation was interrupted", parked);
    else if (candidates.empty())
        facts.why_no_master = "no node reports itself as master, and no replica is attached to an unreachable node";
    else
        facts.why_no_master = fmt::format("several nodes could be the master: {}", fmt::join(candidates, ", "));
}

void find_lost_master(Facts& facts) {
    if (!facts.master.empty() || facts.sentinels.empty()) return;
    std::set<std::string> lost;
    for (size_t i = 0; i < facts.nodes.size(); i++) {
        const std::string& name = facts.instance.nodes[i].name;
        const std::string& own = facts.picture.nodes[i].master_node;
        const Result<NodeView>& view = facts.nodes[i].view;
        if (view && view->role == Role::master) return;
        if (!view || view->role != Role::replica) continue;
        // One that follows a running node did not lose its role, it changed it. In a circle the links can stay up.
        const bool follows_nobody = view->link_up != true && (own.empty() || own == name);
        if (!follows_nobody && !circles_as_their_master(facts, i)) continue;
        for (size_t n = 0; n < facts.nodes.size(); n++)
            if (n != i && facts.picture.nodes[n].master_node == name) lost.insert(name);
    }
    if (lost.size() != 1) return;
    facts.master = *lost.begin();
    facts.why_no_master.clear();
    facts.lost_role = true;
}

const AttachedReplica* line_of(const Facts& facts, std::string_view replica) {
    const auto master = facts.index_of(facts.master), wanted = facts.index_of(replica);
    const NodeView* view = facts.view_of(facts.master);
    if (!master || !wanted || view == nullptr) return nullptr;
    const topology::AddressBook book(facts.instance, answers_of(facts));
    std::vector<const AttachedReplica*> strange, own;
    std::vector<bool> has_line(facts.nodes.size());
    for (const AttachedReplica& line : view->replicas) {
        auto i = book.find(line.host, line.port, facts.instance.nodes[*master]);
        if (is_sidecar_line(facts.instance.nodes[*master], line)) i.reset();
        for (size_t n = 0; !i && n < facts.nodes.size(); n++)
            if (announces(facts.nodes[n], line)) i = n;
        if (!i)
            strange.push_back(&line);
        else if (book.first_of(*i) == book.first_of(*wanted))
            own.push_back(&line);
        if (i) has_line[book.first_of(*i)] = true;
    }
    // A replica that came back may stand there twice for a while: with the address that is still alive.
    const auto online = std::ranges::find_if(own, [](const auto* line) { return line->state == "online"; });
    if (!own.empty()) return online == own.end() ? own.front() : *online;
    size_t without = 0;
    for (size_t n = 0; n < facts.nodes.size(); n++) {
        const Result<NodeView>& other = facts.nodes[n].view;
        const std::string& followed = facts.picture.nodes[n].master_node;
        without += book.first_of(n) == n && !has_line[n] && other && other->role == Role::replica &&
                   (followed.empty() || followed == facts.master);
    }
    if (strange.size() == 1 && without == 1) return strange.front();
    // Behind sidecars the lines cannot be told apart, so the worst one stands for each replica.
    const auto via_sidecar = [&](const auto* line) { return is_sidecar_line(facts.instance.nodes[*master], *line); };
    if (strange.empty() || strange.size() != without || !std::ranges::all_of(strange, via_sidecar)) return nullptr;
    return std::ranges::max(strange, {}, [](const auto* line) { return std::pair(line->state != "online", line->lag_seconds); });
}

bool is_listed_via_sidecar(const Facts& facts, std::string_view replica) {
    const AttachedReplica* line = line_of(facts, replica);
    return line != nullptr && is_sidecar_line(facts.instance.nodes[*facts.index_of(facts.master)], *line);
}

std::optional<int64_t> write_rate(const NodeFacts& master) {
    if (!master.earlier || !master.later || master.later->at <= master.earlier->at) return std::nullopt;
    const int64_t grown = master.later->offset - master.earlier->offset;
    if (grown < 0) return std::nullopt;
    return grown * 1'000'000 / (master.later->at - master.earlier->at).count();
}

std::optional<Gap> gap_of(const Facts& facts, std::string_view replica) {
    const NodeFacts *master = facts.find(facts.master), *node = facts.find(replica);
    if (master == nullptr || node == nullptr || !master->view || !node->view) return std::nullopt;
    if (!topology::same_history(*node->view, *master->view) || node->view->sync_in_progress == true)
        return std::nullopt;
    if (!master->earlier || !master->later || !node->earlier || !node->later) return std::nullopt;
    return Gap{std::max<int64_t>(0, master->earlier->offset - node->earlier->offset),
               std::max<int64_t>(0, master->later->offset - node->later->offset)};
}

std::optional<bool> at_least(std::string_view version, std::string_view other) {
    const auto a = numbers_of(version), b = numbers_of(other);
    if (!a || !b) return std::nullopt;
    return *a >= *b;
}

bool copies_now(const Facts& facts, std::string_view replica) {
    const NodeView* view = facts.view_of(replica);
    if (view == nullptr || view->role != Role::replica) return false;
    const redis::AttachedReplica* line = line_of(facts, replica);
    return view->sync_in_progress == true || (line != nullptr && line->state != "online");
}

bool spans_machines(const Facts& facts) {
    const auto is_remote = [](const std::string& host) { return !host.empty() && !topology::is_loopback(host); };
    for (size_t i = 0; i < facts.nodes.size(); i++) {
        const Result<NodeView>& view = facts.nodes[i].view;
        if (view && (is_remote(facts.instance.nodes[i].address.host) || is_remote(view->master_host) ||
                     std::ranges::any_of(view->replicas, is_remote, &AttachedReplica::host)))
            return true;
    }
    return false;
}

bool writes_pass_fence(std::string_view version) {
    return at_least(version, "6.0.17") == false ||
           (at_least(version, "6.2") == true && at_least(version, "6.2.7") == false);
}

Ability ability(const NodeFacts& node, std::string_view command) {
    const auto it = node.abilities.find(command);
    return it == node.abilities.end() ? Ability::unknown : it->second;
}

const std::string* setting(const NodeFacts& node, std::string_view name) {
    if (!node.view || !node.settings) return nullptr;
    const auto it = node.settings->values.find(name);
    return it == node.settings->values.end() ? nullptr : &it->second;
}

std::optional<int64_t> setting_count(const NodeFacts& node, std::string_view name) {
    const std::string* text = setting(node, name);
    return text != nullptr ? parse_int(*text) : std::nullopt;
}

std::string tls_replication(const NodeFacts& node) {
    const std::string* text = setting(node, "tls-replication");
    return text != nullptr ? *text : "no";
}

bool lacks_tls_to_follow(const NodeFacts& master, const NodeFacts& replica) {
    return master.settings && replica.settings && tls_replication(master) == "no" && tls_replication(replica) == "yes";
}

std::string why_no_setting(const NodeFacts& node, std::string_view name) {
    if (!node.view) return shown(node.view.error());
    if (!node.settings) return shown(node.settings.error());
    return fmt::format("the server has no setting {}", name);
}

std::string shown(const Error& error) {
    return error.reason.empty() ? error.message : fmt::format("{}: {}", error.reason, error.message);
}

Hint command_that_mends_login(const NodeFacts& node, const std::string& name) {
    // Another masteruser has a password of its own, which `password sync` does not know.
    const std::string* user = setting(node, "masteruser");
    const bool is_default = node.settings && (user == nullptr || user->empty() || *user == "default");
    return is_default ? Hint("password sync")
                      : Hint("config set", "masterauth", "--value-file", "FILE", "--node", name);
}

bool watched_by_sentinels(const Facts& facts) {
    return std::ranges::any_of(facts.sentinels,
                               [](const SentinelFacts& sentinel) { return sentinel.word.has_value(); });
}

// One transaction: what is refused of it aborts it all (redis src/sentinel.c sentinelSendSlaveOf).
std::string why_no_orders(const NodeFacts& node) {
    std::vector<std::string_view> missing, denied;
    bool in_transaction = true;
    for (const std::string_view command : {"multi", "slaveof", "config|rewrite", "client|kill", "exec"}) {
        const auto can = node.sentinel_abilities.find(command);
        if (can == node.sentinel_abilities.end()) continue;
        // Without MULTI there is no transaction, and SLAVEOF runs by itself.
        if (command == "multi") in_transaction = can->second != Ability::missing && can->second != Ability::denied;
        if (!in_transaction && command != "slaveof") continue;
        if (can->second == Ability::missing) missing.push_back(command.substr(0, command.find('|')));
        if (can->second == Ability::denied) denied.push_back(command);
    }
    if (!missing.empty())
        return fmt::format(
            "{} is renamed or disabled on this server: only Sentinels configured with the new name (sentinel "
            "rename-command) can reconfigure it",
            fmt::join(missing, ", "));
    if (denied.empty()) return {};
    const std::string users = fmt::format("{}", fmt::join(node.company->sentinel_users, ", "));
    return fmt::format("the Sentinels log in to this server as {}, which is not allowed to run {} (ACL SETUSER {} +{})",
                       users, fmt::join(denied, ", "), users, fmt::join(denied, " +"));
}

}  // namespace redisctl::failover
