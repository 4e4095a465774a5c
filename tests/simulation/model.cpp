#include "model.h"

#include "base/text.h"
#include "redis/node_view.h"

#include <fmt/core.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace {
redisctl::TimePoint virtual_now{std::chrono::hours(1)};
}  // namespace

// The linker prefers this definition to that of the shared C++ library.
std::chrono::steady_clock::time_point std::chrono::steady_clock::now() noexcept {
    return virtual_now;
}

namespace redisctl::simulation {

namespace {

using redis::Value;

constexpr Millis longest_tick{500}, down_after{5'000};
// redis src/sentinel.c: sentinelCheckSubjectivelyDown, and sentinelRefreshInstanceInfo.
constexpr Millis replica_role_tolerated{25'000}, second_master_tolerated{8'000};

Value text(std::string content) {
    return {Value::Type::string, std::move(content), 0, {}};
}

Value array(std::initializer_list<std::string> words) {
    Value value{Value::Type::array, {}, 0, {}};
    for (const std::string& word : words) value.elements.push_back(text(word));
    return value;
}

bool accepts_writes(const Node& node) {
    const bool is_blocked = node.min_replicas != "0" || virtual_now < node.paused_until || !node.failover_to.empty();
    return node.responds() && node.master.empty() && !is_blocked;
}

std::string info(const Node& node, const std::string& section) {
    if (section == "server") return fmt::format("redis_version:7.2.5\nrun_id:{}\n", node.run_id);
    if (section == "persistence") return "loading:0\n";
    std::string lines = fmt::format(
        "role:{}\nmaster_replid:{}\nmaster_repl_offset:{}\nrepl_backlog_active:1\nmaster_failover_state:{}\n",
        node.master.empty() ? "master" : "slave", node.replid, node.writes.size(),
        node.failover_to.empty() ? "no-failover" : "waiting-for-sync");
    if (!node.replid2.empty())
        lines += fmt::format("master_replid2:{}\nsecond_repl_offset:{}\n", node.replid2, node.shared_with_replid2 + 1);
    if (node.min_replicas != "0") lines += "min_slaves_good_slaves:2\n";
    const int64_t master_port = node.master == redis::parking_host ? redis::parking_port : redis_port;
    if (!node.master.empty())
        lines += fmt::format(
            "master_host:{}\nmaster_port:{}\nmaster_link_status:{}\nmaster_sync_in_progress:0\nslave_repl_offset:{}\n",
            node.master, master_port, node.link_up ? "up" : "down", node.writes.size());
    if (section == "replication") return lines;
    if (!node.writes.empty()) lines += fmt::format("db0:keys={},expires=0\n", node.writes.size());
    return lines + "keyspace_hits:0\nloading:0\n";
}

}  // namespace

Model::Model(std::optional<Sentinels> group) : sentinels(std::move(group)) {
    for (const std::string name : {"m", "a", "b"}) {
        Node& node = nodes[name];
        node.run_id = new_id();
        node.replid = new_id();
        node.master = node.master_in_file = name == "m" ? "" : "m";
    }
    advance(Millis(2'000));
}

void Model::advance(Millis duration) {
    for (; duration > Millis(0); duration -= longest_tick) {
        const std::vector<std::string> before = masters();
        virtual_now += std::min(duration, longest_tick);
        if (sentinels) run_sentinels();
        if (masters() != before) changed_at_request_ = requests_;
        for (auto& [name, node] : nodes) continue_failover(node);
        for (auto& [name, node] : nodes)
            if (accepts_writes(node)) node.writes.push_back(++last_id_);
        // Twice, for a replica of a replica.
        for (int round = 0; round < 2; round++)
            for (auto& [name, node] : nodes) replicate(node);
    }
}

void Model::promote(Node& node) {
    if (node.master.empty()) return;
    node.master.clear();
    node.link_up = false;
    node.replid2 = std::exchange(node.replid, new_id());
    node.shared_with_replid2 = node.writes.size();
    node.master_since = virtual_now;
}

void Model::replicate(Node& node) {
    if (node.master.empty() || !node.responds()) return;
    const auto found = nodes.find(node.master);
    if (found == nodes.end() || found->second.is_down()) {
        node.link_up = false;
        return;
    }
    const Node& source = found->second;
    if (!source.responds()) return;
    node.link_up = source.master.empty() || source.link_up;
    if (!node.link_up) return;
    if (node.replid != source.replid) {
        const bool is_partial = node.replid == source.replid2 && node.writes.size() <= source.shared_with_replid2;
        node.replid2 = is_partial ? node.replid : "";
        node.shared_with_replid2 = node.writes.size();
        node.replid = source.replid;
    }
    node.writes = source.writes;
}

void Model::continue_failover(Node& node) {
    if (node.failover_to.empty() || !node.responds()) return;
    Node& target = nodes.at(node.failover_to);
    if (virtual_now > node.failover_until) {
        node.failover_to.clear();
    } else if (target.responds() && target.link_up && target.replid == node.replid && target.writes == node.writes) {
        node.master = std::exchange(node.failover_to, "");
        promote(target);
    }
}

void Model::run_sentinels() {
    const Node& monitored = nodes.at(sentinels->master);
    if (monitored.responds()) sentinels->last_reply = virtual_now;
    if (monitored.master.empty()) sentinels->last_seen_as_master = virtual_now;
    if (virtual_now - sentinels->last_reply > down_after ||
        virtual_now - sentinels->last_seen_as_master > replica_role_tolerated)
        return elect();
    if (!monitored.responds() || !monitored.master.empty()) return;
    for (auto& [name, node] : nodes) {
        const TimePoint seen_since = std::max({node.master_since, node.hung_until, node.down_until});
        if (name != sentinels->master && node.master.empty() && virtual_now > seen_since + second_master_tolerated)
            node.master = node.master_in_file = sentinels->master;
    }
}

void Model::elect() {
    std::string winner;
    for (const auto& [name, node] : nodes)
        if (name != sentinels->master && node.responds() && winner != sentinels->preferred) winner = name;
    if (winner.empty()) return;
    promote(nodes.at(winner));
    for (auto& [name, node] : nodes)
        if (name != sentinels->master && node.responds())
            node.master = node.master_in_file = name == winner ? "" : winner;
    *sentinels = {sentinels->preferred, winner, sentinels->epoch + 1, true, virtual_now, virtual_now};
    changed_at_request_ = requests_;
}

void Model::receive_hello(const std::string& hello) {
    const auto fields = split(hello, ',');
    const std::string named(fields.at(5));
    const int64_t epoch = parse_int(fields.at(7)).value_or(0);
    if (epoch <= sentinels->epoch) return;
    if (sentinels->has_elected && named != sentinels->master && !has_just_changed())
        violations.insert("a hello overruled the election of " + sentinels->master);
    *sentinels = {sentinels->preferred, named, epoch, false, virtual_now, virtual_now};
}

void Model::replicaof(const std::string& name, const std::string& host) {
    Node& node = nodes.at(name);
    if (host == "NO") {
        for (const std::string& master : masters()) {
            const Node& other = nodes.at(master);
            // A documented limit: for the first seconds of a fence, only the old and the new master are checked.
            const bool is_in_fence =
                nodes.at("m").min_replicas != "0" && virtual_now - other.master_since < Millis(4'000);
            if (!node.master.empty() && !other.was_restarted && !is_in_fence && !has_just_changed())
                violations.insert(fmt::format("{} was promoted beside the master {}", name, master));
        }
        return promote(node);
    }
    if (node.master == host) return;
    const auto source = nodes.find(host);
    // The writes of a linked replica remain on its master.
    if (source != nodes.end() && !node.link_up && !has_just_changed() &&
        !std::ranges::includes(source->second.writes, node.writes))
        violations.insert(fmt::format("{} was attached to {}, which lacks some of its writes", name, host));
    node.master = host;
    node.link_up = false;
}

Value Model::command(const std::string& name, const changes::Words& words) {
    const std::string& verb = words.front();
    const std::string argument = words.size() > 1 ? words[1] : "";
    if (verb == "SENTINEL")
        return array({"name", "mymaster", "ip", sentinels->master, "port", std::to_string(redis_port), "flags",
                      "master", "config-epoch", std::to_string(sentinels->epoch)});
    if (verb == "PUBLISH") receive_hello(words.at(2));
    if (verb == "PUBLISH" || verb == "WAIT" || verb == "EXISTS") return {Value::Type::integer, {}, 1, {}};

    Node& node = nodes.at(name);
    if (verb == "INFO") return text(info(node, argument));
    if (verb == "ROLE") return array({node.master.empty() ? "master" : "slave"});
    if (verb == "CONFIG" && argument == "GET") return array({words.at(2), node.min_replicas});
    if ((verb == "SET" || verb == "FAILOVER") && !node.master.empty())
        return {Value::Type::error, "READONLY this node is a replica", 0, {}};

    if (verb == "REPLICAOF") {
        replicaof(name, argument);
    } else if (verb == "FAILOVER") {
        node.failover_to = argument == "TO" ? words.at(2) : "";
        node.failover_until = virtual_now + Millis(parse_int(words.back()).value_or(0));
    } else if (verb == "CONFIG" && argument == "SET") {
        node.min_replicas = words.at(3);
    } else if (verb == "CONFIG" && argument == "REWRITE") {
        node.master_in_file = node.master;
    } else if (argument == "PAUSE" || argument == "UNPAUSE") {
        node.paused_until = virtual_now + Millis(argument == "PAUSE" ? std::stoll(words.at(2)) : 0);
    } else if (verb != "CLIENT" && verb != "SET" && verb != "PING" && verb != "MULTI" && verb != "EXEC") {
        throw std::logic_error("the model lacks the command " + verb);
    }
    return text("");
}

void Model::hang(const std::string& name, Millis duration) {
    nodes.at(name).hung_until = virtual_now + duration;
    changed_at_request_ = requests_;
}

void Model::restart(const std::string& name, bool keeps_data, Millis downtime) {
    Node& node = nodes.at(name);
    const Node before = std::exchange(node, {});
    node.run_id = new_id();
    node.replid = new_id();
    node.master = node.master_in_file = before.master_in_file;
    node.was_restarted = true;
    node.down_until = virtual_now + downtime;
    if (keeps_data) node.writes = before.writes;
    changed_at_request_ = requests_;
}

void Model::promote_by_hand(const std::string& name) {
    if (nodes.at(name).responds()) promote(nodes.at(name));
    changed_at_request_ = requests_;
}

std::vector<std::string> Model::masters() const {
    std::vector<std::string> names;
    for (const auto& [name, node] : nodes)
        if (node.master.empty() && node.responds()) names.push_back(name);
    return names;
}

}  // namespace redisctl::simulation
