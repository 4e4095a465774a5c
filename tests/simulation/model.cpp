#include "model.h"

#include <algorithm>
#include <tuple>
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

constexpr Millis longest_tick{500}, full_resync_time{2'000}, replication_timeout{60'000};
// redis src/sentinel.c: sentinelCheckSubjectivelyDown, and sentinelRefreshInstanceInfo.
constexpr Millis two_info_periods{20'000}, second_master_tolerated{8'000}, failover_timeout{30'000};
constexpr Millis sentinel_tick{100};

}  // namespace

void set_virtual_time(TimePoint now) {
    virtual_now = now;
}

std::string host_of(size_t node) {
    return "10.0.1." + std::to_string(node);
}

std::optional<size_t> node_at(const std::string& host) {
    for (const std::string_view prefix : {"10.0.1.", "redis-"})
        if (host.starts_with(prefix)) return static_cast<size_t>(host.at(prefix.size()) - '0');
    return std::nullopt;
}

Model::Model(Platform where) : platform(where) {
    for (size_t i = 0; i < node_count; i++) {
        nodes[i].run_id = new_id();
        nodes[i].replid = new_id();
        nodes[i].master = nodes[i].master_in_file = i == 0 ? "" : host_of(0);
    }
    if (platform == Platform::hosts_with_sentinels) sentinels.emplace();
    if (platform == Platform::kubernetes) services = {{"redis", {"redis-0", {}}}, {"redis-master", {"redis-0", {}}}};
    advance(2 * full_resync_time);
}

void Model::advance(Millis duration) {
    for (; duration > Millis(0); duration -= longest_tick) {
        virtual_now += std::min(duration, longest_tick);
        for (const Node& node : nodes) {
            const TimePoint returned = std::max(node.down_until, node.hung_until);
            if (returned <= virtual_now && returned > virtual_now - std::min(duration, longest_tick)) note_change();
        }
        if (sentinels) run_sentinels();
        for (Node& node : nodes) continue_failover(node);
        for (size_t i = 0; i < node_count; i++) {
            if (!accepts_writes(i)) continue;
            nodes[i].writes.push_back(++last_id_);
            acknowledged[i].push_back(last_id_);
        }
        // Twice, for a replica of a replica.
        for (int round = 0; round < 2; round++)
            for (Node& node : nodes) replicate(node);
    }
}

void Model::promote(Node& node) {
    if (node.is_master()) return;
    node.master.clear();
    node.link_up = false;
    node.full_resync_at.reset();
    node.replid2 = std::exchange(node.replid, new_id());
    node.shared_with_replid2 = node.writes.size();
    node.master_since = virtual_now;
}

void Model::replicate(Node& node) {
    if (node.is_master() || !node.responds()) return;
    const std::optional<size_t> index = node_at(node.master);
    const Node* source = index ? &nodes.at(*index) : nullptr;
    const bool is_silent =
        source != nullptr && !source->is_down() && (!source->responds() || virtual_now < node.stalled_until);
    if (is_silent && virtual_now - node.last_heard_master < replication_timeout) return;
    if (source == nullptr || source->is_down() || is_silent || !(source->is_master() || source->link_up)) {
        node.link_up = false;
        node.full_resync_at.reset();
        return;
    }
    const bool continues_history = node.replid == source->replid && node.writes.size() <= source->writes.size();
    const bool continues_old_history =
        node.replid == source->replid2 && node.writes.size() <= source->shared_with_replid2;
    if (continues_old_history) {
        node.replid2 = node.replid;
        node.shared_with_replid2 = node.writes.size();
    } else if (!continues_history) {
        node.link_up = false;
        if (!node.full_resync_at) node.full_resync_at = virtual_now + full_resync_time;
        if (virtual_now < *node.full_resync_at) return;
        node.replid2.clear();
        node.writes.clear();
        note_change();
    }
    node.replid = source->replid;
    node.link_up = true;
    node.full_resync_at.reset();
    node.last_heard_master = virtual_now;
    node.switch_record = source->switch_record;
    node.writes.insert(node.writes.end(), source->writes.begin() + std::ssize(node.writes), source->writes.end());
}

void Model::continue_failover(Node& node) {
    if (node.failover_to.empty() || !node.responds()) return;
    Node& target = nodes.at(node_at(node.failover_to).value());
    const bool has_caught_up = target.replid == node.replid && target.writes.size() == node.writes.size();
    if (virtual_now > node.failover_until) {
        node.failover_to.clear();
    } else if (target.responds() && target.link_up && has_caught_up) {
        node.master = std::exchange(node.failover_to, "");
        promote(target);
    }
}

void Model::run_sentinels() {
    const Node& monitored = nodes.at(sentinels->master);
    if (monitored.responds()) sentinels->last_reply = virtual_now;
    if (monitored.is_master()) sentinels->last_seen_as_master = virtual_now;
    if (sentinels->forced_failover_at && virtual_now >= *sentinels->forced_failover_at) {
        sentinels->forced_failover_at.reset();
        elect();
        return;
    }
    const bool is_down = virtual_now - sentinels->last_reply > sentinels->down_after ||
                         virtual_now - sentinels->last_seen_as_master > sentinels->down_after + two_info_periods;
    if (is_down && elect()) sentinels->has_elected = true;
    if (is_down || !monitored.responds() || !monitored.is_master()) return;
    for (size_t i = 0; i < node_count; i++) {
        Node& node = nodes[i];
        if (i == sentinels->master || !node.responds() || node_at(node.master) == sentinels->master) continue;
        const TimePoint wrong_since =
            std::max({node.master_since, node.hung_until, node.down_until, sentinels->last_switch});
        if (virtual_now < wrong_since + (node.is_master() ? second_master_tolerated : failover_timeout)) continue;
        node.master = node.master_in_file = host_of(sentinels->master);
        node.link_up = false;
        note_change();
    }
}

bool Model::elect() {
    const auto rank = [&](size_t i) {
        const int priority = std::stoi(nodes[i].settings.at("replica-priority"));
        return std::tuple(-priority, nodes[i].writes.size(), i == sentinels->preferred);
    };
    std::optional<size_t> winner;
    for (size_t i = 0; i < node_count; i++) {
        const bool is_eligible = i != sentinels->master && nodes[i].responds() && std::get<0>(rank(i)) != 0;
        if (is_eligible && (!winner || rank(i) > rank(*winner))) winner = i;
    }
    if (!winner) return false;
    promote(nodes.at(*winner));
    for (size_t i = 0; i < node_count; i++) {
        if (i == sentinels->master || !nodes[i].responds()) continue;
        nodes[i].master = nodes[i].master_in_file = i == winner ? "" : host_of(*winner);
        nodes[i].link_up = false;
    }
    sentinels->master = *winner;
    sentinels->epoch++;
    sentinels->has_elected = false;
    sentinels->last_reply = sentinels->last_seen_as_master = sentinels->last_switch = virtual_now;
    note_change();
    return true;
}

void Model::force_sentinel_failover() {
    if (sentinels && !sentinels->forced_failover_at) sentinels->forced_failover_at = virtual_now + sentinel_tick;
}

void Model::hang(size_t node, Millis duration) {
    nodes.at(node).hung_until = virtual_now + duration;
    note_change();
}

void Model::restart(size_t index, bool keeps_data, Millis downtime) {
    Node& node = nodes.at(index);
    const Node before = std::exchange(node, {});
    node.run_id = new_id();
    node.replid = new_id();
    node.pod_generation = before.pod_generation;
    node.master = node.master_in_file = before.master_in_file;
    node.started = node.master_since = node.down_until = virtual_now + downtime;
    if (keeps_data) node.writes = before.writes;
    note_change();
}

void Model::promote_by_hand(size_t node) {
    if (nodes.at(node).responds()) promote(nodes.at(node));
    note_change();
}

std::vector<size_t> Model::masters() const {
    std::vector<size_t> found;
    for (size_t i = 0; i < node_count; i++)
        if (nodes[i].is_master() && nodes[i].responds()) found.push_back(i);
    return found;
}

size_t Model::linked_replicas(size_t master) const {
    const auto is_linked = [&](const Node& node) { return node.link_up && node_at(node.master) == master; };
    return static_cast<size_t>(std::ranges::count_if(nodes, is_linked));
}

bool Model::accepts_writes(size_t index) const {
    const Node& node = nodes.at(index);
    if (!node.is_master() || !node.responds() || virtual_now < node.paused_until) return false;
    const std::string& minimum = node.settings.at("min-replicas-to-write");
    return node.failover_to.empty() && (minimum == "0" || linked_replicas(index) >= std::stoul(minimum));
}

}  // namespace redisctl::simulation
