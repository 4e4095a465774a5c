// Replication as in Redis 7.0 (src/replication.c).
#include "model.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::simulation {

namespace {

constexpr Millis replication_timeout{60'000};

// masterTryPartialResynchronization
bool can_continue(const Node& node, const Node& source) {
    if (!node.has_cached_master || !source.backlog_start || node.offset < *source.backlog_start) return false;
    if (node.replid == source.replid) return node.offset <= source.offset;
    return node.replid == source.replid2 && node.offset <= source.shared_with_replid2;
}

void establish_link(Node& node) {
    node.link_up = true;
    node.has_cached_master = true;
    node.full_resync_at.reset();
    node.link_lost_at.reset();
    node.last_heard_master = SteadyClock::now();
    if (!node.backlog_start) node.backlog_start = node.offset;
}

void shift_replid(Node& node, std::string replid) {
    node.replid2 = std::exchange(node.replid, std::move(replid));
    node.shared_with_replid2 = node.offset;
}

}  // namespace

std::string stream_bytes(int write) {
    if (write == replication_ping) return "*1\r\n$4\r\nping\r\n";
    return fmt::format("*3\r\n$3\r\nSET\r\n$12\r\nkey:{:08}\r\n$1\r\n1\r\n", write);
}

std::optional<size_t> Model::resolve(const std::string& host) const {
    return host.starts_with(master_service) ? selected() : node_at(host);
}

std::optional<size_t> Model::source_of(const Node& node) const {
    return node.link_up || node.full_resync_at ? node.connected_to : resolve(node.master);
}

void Model::feed_stream(Node& node, int id) {
    static const int64_t ping_size = std::ssize(stream_bytes(replication_ping));
    static const int64_t write_size = std::ssize(stream_bytes(1));
    if (id != replication_ping) {
        node.writes.push_back(id);
        node.counters.writes_run++;
    }
    if (!node.backlog_start) return;
    node.offset += id == replication_ping ? ping_size : write_size;
    node.backlog.push_back({id, node.offset, SteadyClock::now()});
}

void Model::drop_link(Node& node) {
    if (node.link_up) node.link_lost_at = SteadyClock::now();
    node.link_up = false;
    node.full_resync_at.reset();
}

void Model::disconnect_replicas_of(const Node& source) {
    const auto index = static_cast<size_t>(&source - nodes.data());
    for (Node& node : nodes)
        if (source_of(node) == index) drop_link(node);
}

// replicationUnsetMaster
void Model::promote(Node& node) {
    if (node.is_master()) return;
    drop_link(node);
    node.master.clear();
    node.link_lost_at.reset();
    node.master_since = SteadyClock::now();
    node.is_promoted_by_reset = false;
    shift_replid(node, new_id());
    disconnect_replicas_of(node);
}

// replicationSetMaster: the node connects at once, and its own replicas stay connected.
void Model::follow(Node& node, const std::string& host) {
    if (node.master == host) return;
    if (node.link_up) {
        node.left_master = nodes.at(node.connected_to).run_id;
        node.left_at = SteadyClock::now();
    }
    if (node.is_master()) node.has_cached_master = true;
    drop_link(node);
    node.master = host;
    node.follows_since = SteadyClock::now();
    node.connects_at = {};
}

// syncCommand: a new backlog starts a new history, because the offset has not counted the writes before it.
void Model::begin_full_resync(Node& source) {
    source.counters.full_resyncs++;
    if (source.backlog_start) return;
    source.replid = new_id();
    source.replid2.clear();
    source.backlog_start = source.offset;
}

void Model::connect(Node& node, Node& source) {
    const TimePoint now = SteadyClock::now();
    if (now < node.connects_at) return;
    const bool answers_nomasterlink = !source.is_master() && !source.link_up;
    if (!source.responds() || source.is_loading() || !source.accepts(node.masterauth) || answers_nomasterlink) {
        node.connects_at = now + Millis(retry_random()) % (longest_retry + Millis(1));
        return;
    }
    node.connected_to = static_cast<size_t>(&source - nodes.data());
    if (!can_continue(node, source)) {
        begin_full_resync(source);
        node.full_resync_at = now + full_resync_time;
        return;
    }
    source.counters.partial_resyncs++;
    if (node.replid != source.replid) {
        shift_replid(node, source.replid);
        disconnect_replicas_of(node);
    }
    establish_link(node);
}

// readSyncBulkPayload: the received data also replaces the node's file.
void Model::finish_full_resync(Node& node, const Node& source) {
    constexpr int64_t empty_rdb_size = 200;
    node.writes = source.writes;
    if (release) ledger.replicated.insert(node.writes.begin(), node.writes.end());
    node.replid = source.replid;
    node.replid2.clear();
    node.offset = source.offset;
    node.backlog.clear();
    node.backlog_start.reset();
    node.file = {node.writes, node.replid, node.offset};
    node.counters.keys_loaded = keys_of(node.writes);
    node.counters.bytes_replicated += empty_rdb_size + std::ssize(node.writes);
    disconnect_replicas_of(node);
    establish_link(node);
    note_change();
}

void Model::replicate(Node& node) {
    const std::optional<size_t> index = source_of(node);
    if (!index || !node.responds() || node.is_loading()) return;
    Node& source = nodes.at(*index);
    const TimePoint now = SteadyClock::now();
    node.last_acknowledgement = now;
    if (node.link_up && now - node.last_heard_master >= replication_timeout) drop_link(node);
    if (now < node.stalled_until) return;
    if (!node.link_up && !node.full_resync_at) connect(node, source);
    if (!source.responds()) return;
    if (node.full_resync_at && now >= *node.full_resync_at) finish_full_resync(node, source);
    if (!node.link_up) return;

    node.switch_record = source.switch_record;
    if (node.offset >= source.offset) return;
    node.last_heard_master = now;
    const auto delay = delays.find(static_cast<size_t>(&node - nodes.data()));
    receive_stream(node, source, delay == delays.end() ? now : now - delay->second);
}

void Model::receive_stream(Node& node, const Node& source, TimePoint sent_until) {
    const int64_t before = node.offset;
    auto entry = std::ranges::upper_bound(source.backlog, node.offset, {}, &StreamEntry::end_offset);
    for (; entry != source.backlog.end() && entry->added_at <= sent_until; ++entry) {
        feed_stream(node, entry->write);
        if (release) ledger.replicated.insert(entry->write);
    }
    node.counters.bytes_replicated += node.offset - before;
}

}  // namespace redisctl::simulation
