#include "model.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

namespace {
redisctl::TimePoint virtual_now{std::chrono::hours(1)};
}  // namespace

// The linker prefers these definitions to those of the shared C++ library.
std::chrono::steady_clock::time_point std::chrono::steady_clock::now() noexcept {
    return virtual_now;
}

std::chrono::system_clock::time_point std::chrono::system_clock::now() noexcept {
    return std::chrono::sys_days(std::chrono::year(2026) / 1 / 1) + virtual_now.time_since_epoch();
}

namespace redisctl::simulation {

namespace {

constexpr Millis longest_tick{500};
// redis src/sentinel.c: sentinelCheckSubjectivelyDown, and sentinelRefreshInstanceInfo.
constexpr Millis two_info_periods{20'000}, second_master_tolerated{8'000}, failover_timeout{30'000};
constexpr Millis sentinel_tick{100}, shortest_info_period{1'000};

}  // namespace

void set_virtual_time(TimePoint now) {
    virtual_now = now;
}

int64_t unix_seconds(TimePoint time) {
    return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count();
}

std::string host_of(size_t node) {
    return "10.0.1." + std::to_string(node);
}

std::optional<size_t> node_at(const std::string& host) {
    if (host.starts_with(master_service)) return std::nullopt;
    for (const std::string_view prefix : {"10.0.1.", "redis-node-", "redis-"})
        if (host.starts_with(prefix)) return static_cast<size_t>(host.at(prefix.size()) - '0');
    return std::nullopt;
}

// NOLINTNEXTLINE(bugprone-random-generator-seed): every run must be repeatable.
Model::Model(Platform where, size_t size) : platform(where), nodes(size), acknowledged(size) {
    for (size_t i = 0; i < nodes.size(); i++) {
        workers.push_back(i);
        nodes[i].run_id = new_id();
        nodes[i].replid = new_id();
        nodes[i].master = nodes[i].master_in_file = i == 0 ? "" : host_of(0);
    }
    if (platform == Platform::hosts_with_sentinels || platform == Platform::kubernetes_with_sentinels)
        sentinels.emplace();
    if (platform == Platform::kubernetes) services = {{"redis", {"redis-0", {}}}, {"redis-master", {"redis-0", {}}}};
    advance(2 * full_resync_time);
}

void Model::advance(Millis duration) {
    for (; duration > Millis(0); duration -= longest_tick) {
        virtual_now += std::min(duration, longest_tick);
        for (const Node& node : nodes) {
            const TimePoint returned = std::max({node.down_until, node.hung_until, node.cut_until});
            if (returned <= virtual_now && returned > virtual_now - std::min(duration, longest_tick)) note_change();
        }
        while (!later.empty() && later.begin()->first <= virtual_now) later.extract(later.begin()).mapped()(*this);
        if (release) run_release(std::min(duration, longest_tick));
        if (forbids_two_writers) check_writers();
        if (sentinels) run_sentinels();
        for (Node& node : nodes) continue_failover(node);
        for (size_t i = 0; i < nodes.size(); i++) {
            if (has_writer(i)) write(i, 1);
            ping_replicas(i);
        }
        // Twice, for a replica of a replica.
        for (int round = 0; round < 2; round++)
            for (Node& node : nodes) replicate(node);
        renew_lease();
        after_tick();
    }
}

// A master that the chart starts during a promotion or after it is not that promotion's fault. The promotion begins
// when its Services move, because such a master then gets no client.
void Model::check_writers() {
    constexpr Millis unobservable{1'000};
    for (size_t promoted = 0; promoted < nodes.size(); promoted++) {
        const Node& node = nodes[promoted];
        if (node.master_since == node.started || !accepts_writes(promoted)) continue;
        for (size_t old = 0; old < nodes.size(); old++) {
            if (!accepts_writes(old) || nodes[old].master_since + unobservable >= node.master_since) continue;
            const auto has_left_before_start = [&](const auto& entry) {
                const Service& service = entry.second;
                const bool was_moved = service.patched_at != TimePoint() && node_at(service.pod) == promoted;
                return was_moved && service.patched_at < nodes[old].started;
            };
            const bool has_no_clients = !services.empty() && std::ranges::all_of(services, has_left_before_start);
            const Node& other = nodes[old];
            const bool was_silent = std::max(other.hung_until, other.cut_until) > node.master_since;
            const bool is_unrouted_chart_master = !release && other.master_since == other.started && selected() != old;
            const bool is_limit =
                has_many_faults && was_silent && (is_unrouted_chart_master || node.is_promoted_by_reset);
            if (!has_no_clients && !is_limit) violations.insert("two masters accept writes");
        }
    }
}

bool Model::has_writer(size_t index) const {
    if (writer != Writer::on_routed_master) return writer == Writer::on_every_master;
    if (sentinels) return sentinels->master == index;
    return services.empty() || (selected() == index && (!release || is_ready(index) || release->is_hardened));
}

void Model::write(size_t index, size_t count) {
    if (!accepts_writes(index)) return;
    for (size_t i = 0; i < count; i++) {
        feed_stream(nodes.at(index), ++last_id_);
        acknowledged.at(index).push_back(last_id_);
        if (release) ledger.written_at.emplace(last_id_, virtual_now);
    }
}

// Pings move the offset too, so a higher offset does not always mean more writes.
void Model::ping_replicas(size_t index) {
    Node& node = nodes.at(index);
    if (virtual_now - node.last_ping < ping_period) return;
    node.last_ping = virtual_now;
    const bool is_serving = node.is_master() && node.responds() && node.failover_to.empty();
    if (is_serving && linked_replicas(index) > 0) feed_stream(node, replication_ping);
}

void Model::continue_failover(Node& node) {
    if (node.failover_to.empty() || !node.responds()) return;
    Node& target = nodes.at(node_at(node.failover_to).value());
    const bool has_caught_up = target.replid == node.replid && target.offset == node.offset;
    if (virtual_now > node.failover_until) {
        node.failover_to.clear();
    } else if (target.responds() && target.link_up && has_caught_up) {
        follow(node, std::exchange(node.failover_to, ""));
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
    // They correct other nodes only after an INFO has shown the master in its role (sentinelMasterLooksSane).
    if (virtual_now < monitored.master_since + shortest_info_period) return;
    for (size_t i = 0; i < nodes.size(); i++) {
        Node& node = nodes[i];
        if (i == sentinels->master || !node.responds() || node_at(node.master) == sentinels->master) continue;
        const TimePoint wrong_since =
            std::max({node.master_since, node.follows_since, node.hung_until, node.down_until, sentinels->last_switch});
        if (virtual_now < wrong_since + (node.is_master() ? second_master_tolerated : failover_timeout)) continue;
        follow(node, host_of(sentinels->master));
        node.master_in_file = node.master;
        note_change();
    }
}

bool Model::elect() {
    const bool lacks_majority = in_kubernetes() && std::ranges::count_if(nodes, &Node::is_down) > 1;
    if (lacks_majority) return false;
    const auto rank = [&](size_t i) {
        const int priority = std::stoi(nodes[i].settings.at("replica-priority"));
        return std::tuple(-priority, nodes[i].is_master() ? 0 : nodes[i].offset, i == sentinels->preferred);
    };
    std::optional<size_t> winner;
    for (size_t i = 0; i < nodes.size(); i++) {
        const bool is_eligible = i != sentinels->master && nodes[i].responds() && std::get<0>(rank(i)) != 0;
        if (is_eligible && (!winner || rank(i) > rank(*winner))) winner = i;
    }
    if (!winner) return false;
    promote(nodes.at(*winner));
    for (size_t i = 0; i < nodes.size(); i++) {
        if (i == sentinels->master || !nodes[i].responds()) continue;
        if (i != winner) follow(nodes[i], host_of(*winner));
        nodes[i].master_in_file = nodes[i].master;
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

// redis src/rdb.c, rdbPopulateSaveInfo.
DataFile Model::current_file(size_t index) const {
    constexpr Millis age_of_hook_record{3'000};
    const Node& node = nodes.at(index);
    const bool has_history = node.is_master() ? node.backlog_start.has_value() : node.has_cached_master;
    if (!has_history && persistence == Persistence::rdb) return {node.writes, "", node.offset};
    if (!has_history) {
        DataFile file = node.file;
        file.offset += (std::ssize(node.writes) - std::ssize(file.writes)) * std::ssize(stream_bytes(1));
        file.writes = node.writes;
        file.is_of_master |= node.is_master();
        return file;
    }
    DataFile file{node.writes, node.replid, node.offset, node.replid2, node.shared_with_replid2, 0, node.is_master()};
    for (const StreamEntry& entry : node.backlog | std::views::reverse) {
        if (entry.added_at < node.backlog.back().added_at - age_of_hook_record) break;
        if (entry.write == replication_ping) file.recent_ping_bytes += std::ssize(stream_bytes(replication_ping));
    }
    return file;
}

void Model::save(size_t index) {
    nodes.at(index).file = current_file(index);
}

DataFile Model::snapshot(size_t index) const {
    return persistence == Persistence::aof ? current_file(index) : nodes.at(index).file;
}

// With Sentinels, the chart's start script asks them who the master is.
std::string Model::start_role(size_t index) const {
    if (release && release->pods.at(index).has_hooks) return master_service;
    if (platform != Platform::kubernetes_with_sentinels) return nodes.at(index).master_in_file;
    return sentinels->master == index ? "" : host_of(sentinels->master);
}

// redis src/server.c, loadDataFromDisk.
void Model::restart(size_t index, RestartWith data, Millis downtime) {
    Node& node = nodes.at(index);
    if (data == RestartWith::all_data) save(index);
    if (data == RestartWith::nothing) node.file = {};
    disconnect_replicas_of(node);
    const Node before = std::exchange(node, {});
    node.run_id = new_id();
    node.replid = new_id();
    for (const auto& [name, value] : configured) node.settings[name] = value;
    node.cut_until = before.cut_until;
    node.pod_generation = before.pod_generation;
    node.master_in_file = before.master_in_file;
    node.master = start_role(index);
    node.started = node.master_since = node.down_until = virtual_now + downtime + start_time;
    node.file = before.file;
    node.writes = node.file.writes;
    node.counters.keys_loaded = keys_of(node.writes);
    note_change();

    if (persistence == Persistence::aof || node.file.replid.empty()) return;
    node.offset = node.file.offset;
    if (node.is_master()) {
        node.replid2 = node.file.replid;
        node.shared_with_replid2 = node.offset;
        node.backlog_start = node.offset;
    } else {
        node.replid = node.file.replid;
        node.has_cached_master = true;
    }
}

void Model::promote_by_hand(size_t node) {
    if (nodes.at(node).responds()) promote(nodes.at(node));
    note_change();
}

bool Model::in_kubernetes() const {
    return platform == Platform::kubernetes || platform == Platform::kubernetes_with_sentinels;
}

std::vector<size_t> Model::masters() const {
    std::vector<size_t> found;
    for (size_t i = 0; i < nodes.size(); i++)
        if (nodes[i].is_master() && nodes[i].responds()) found.push_back(i);
    return found;
}

size_t Model::linked_replicas(size_t master) const {
    const auto is_linked = [&](const Node& node) { return node.link_up && source_of(node) == master; };
    return static_cast<size_t>(std::ranges::count_if(nodes, is_linked));
}

// The worst partition lets acknowledgements through until a replica closes its link, and loses that packet.
size_t Model::good_replicas(size_t master) const {
    const Node& node = nodes.at(master);
    const auto is_good = [&](const Node& other) {
        const bool is_recent = other.lag_seconds() <= std::stoi(node.settings.at("min-replicas-max-lag"));
        return other.link_up && source_of(other) == master && is_recent;
    };
    if (!node.is_cut_off()) return static_cast<size_t>(std::ranges::count_if(nodes, is_good));
    const std::chrono::seconds max_lag(std::stoi(node.settings.at("min-replicas-max-lag")) + 2);
    const auto has_just_left = [&](const Node& other) {
        return other.left_master == node.run_id && virtual_now < other.left_at + max_lag;
    };
    return linked_replicas(master) + static_cast<size_t>(std::ranges::count_if(nodes, has_just_left));
}

size_t Model::selected() const {
    return node_at(services.begin()->second.routed_pod()).value();
}

bool Model::accepts_writes(size_t index) const {
    const Node& node = nodes.at(index);
    if (!node.is_master() || !node.is_running() || node.is_loading() || virtual_now < node.paused_until) return false;
    const std::string& minimum = node.settings.at("min-replicas-to-write");
    return node.failover_to.empty() && (minimum == "0" || good_replicas(index) >= std::stoul(minimum));
}

}  // namespace redisctl::simulation
