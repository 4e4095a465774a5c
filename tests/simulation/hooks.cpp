// When the hooks of `harden` wait, follow and promote. Unlike the real start hook, this one knows which dataset is
// newer, unless it stands for version 3; tests/redis/test_start_hook_ranking.py covers that judgement.
#include "model.h"
#include "redis/node_view.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::simulation {

namespace {

constexpr Millis hook_interval{1'000}, stop_hook_timeout{15'000};
constexpr Millis readiness_delay_without_service{3'000}, rest_of_switch{2'000}, live_link_silence{15'000};
constexpr Millis old_hook_tolerance{5'000};

int newest_write(const Node& node) {
    return node.writes.empty() ? 0 : node.writes.back();
}

bool can_read(const Node& node, const Node& peer) {
    return &node == &peer || (!node.is_cut_off() && peer.responds() && peer.accepts(node.password));
}

const char* stop_of(const Pod& pod) {
    if (pod.was_replica) return "as-replica";
    if (pod.has_lost_power) return "power-loss";
    return pod.has_crashed ? "crash" : "clean";
}

}  // namespace

struct Model::Peers {
    std::optional<size_t> master, newer;
    bool has_reply = false, has_witness = false;
    bool is_any_absent = false, is_any_silent = false, is_any_loading = false;
    bool is_any_connected = false, is_any_detached = false;
};

bool Model::does_stop_hook_wait(size_t index) const {
    const Node& node = nodes.at(index);
    const Pod& pod = release->pods.at(index);
    const TimePoint now = SteadyClock::now();
    if (!pod.has_hooks || !node.is_running() || now >= *pod.deleted_at + stop_hook_timeout) return false;
    if (node.is_master()) return release->has_guard && linked_replicas(index) > 0;
    if (node.follows_since > *pod.deleted_at && now < node.follows_since + rest_of_switch) return true;
    const bool has_fence = nodes.at(selected()).settings.at("min-replicas-to-write") != "0";
    return has_fence && node.link_up && linked_replicas(selected()) == 1;
}

void Model::begin_start_hook(size_t index) {
    Node& node = nodes.at(index);
    node.hook.is_running = node.hook.delays_readiness = true;
    node.hook.following = master_service;
    node.hook.previous = node.writes;
    node.hook.progress_at = node.down_until;

    Pod& pod = release->pods.at(index);
    const char* stop = node.writes.empty() ? "unknown" : stop_of(pod);
    pod.log = {fmt::format("redisctl start hook: the server's previous stop: {}", stop),
               fmt::format("redisctl start hook: loaded {} keys without an expiry", keys_of(node.writes))};
    if (persistence == Persistence::aof)
        pod.log.back() += fmt::format(", from an AOF of {} bytes", node.writes.size() * stream_bytes(1).size());
    else if (node.has_cached_master)
        pod.log.push_back(
            fmt::format("Trying a partial resynchronization (request {}:{}).", node.replid, node.offset + 1));
}

std::string Model::announcement(size_t index) const {
    constexpr int64_t most_ping_bytes = 177;
    const Node& node = nodes.at(index);
    const DataFile& file = node.file;
    if (!release || !release->pods.at(index).has_hooks || release->has_old_hook || persistence != Persistence::aof)
        return {};
    if (node.is_master() || node.has_cached_master || node.is_loading() || file.replid.empty() || file.writes.empty())
        return {};
    const int64_t offset = file.offset - file.recent_ping_bytes;
    const bool is_complete = file.is_of_master && !release->pods.at(index).has_lost_power;
    return fmt::format("redisctl-position:{0},{1},{2},{3},{4},{5},{0}", file.replid, offset, offset + most_ping_bytes,
                       file.replid2, file.shared_with_replid2, is_complete ? "complete-files" : "files");
}

void Model::run_start_hook(size_t index) {
    Node& node = nodes.at(index);
    StartHook& hook = node.hook;
    const TimePoint now = SteadyClock::now();
    if (!hook.is_running || !node.is_running() || now < hook.polled_at + hook_interval) return;
    hook.polled_at = now;
    if (node.is_loading() || node.full_resync_at) {
        if (hook.selected_since) *hook.selected_since += hook_interval;
        hook.progress_at = now;
        hook.delays_readiness = true;
        return;
    }
    hook.has_resynced = hook.has_resynced || node.link_up;
    const Node& target = nodes.at(selected());
    const bool is_attached = node.link_up && hook.following == master_service;
    if (node.is_master() || node.master != hook.following || is_attached) {
        finish_start_hook(index);
    } else if (!can_read(node, target)) {
        hook.delays_readiness = now < hook.progress_at + readiness_delay_without_service;
    } else if (&target != &node) {
        hook.delays_readiness = target.is_master() && now < hook.progress_at + release->start_hook_timeout;
        hook.selected_since.reset();
        if (target.is_master()) follow(node, hook.following = master_service);
    } else {
        hook.delays_readiness = false;
        hook.selected_since = hook.selected_since.value_or(now);
        become_master(index);
    }
}

void Model::finish_start_hook(size_t index) {
    StartHook& hook = nodes.at(index).hook;
    Pod& pod = release->pods.at(index);
    if (hook.has_resynced) {
        pod.saved.append_range(hook.previous);
        pod.log.emplace_back(
            "redisctl start hook: the data files that the resync replaced stay in /data/redisctl/saved for three days");
    }
    hook = {};
}

Model::Peers Model::read_peers(size_t index) const {
    const Node& node = nodes.at(index);
    const bool trusts_links = release->has_old_hook && persistence == Persistence::aof && !node.hook.has_resynced &&
                              release->pods.at(index).has_lost_power;
    Peers peers;
    for (size_t i = 0; i < nodes.size(); i++) {
        const Node& peer = nodes[i];
        if (i == index) continue;
        if (!can_read(node, peer)) {
            (peer.is_down() && !peer.is_cut_off() ? peers.is_any_absent : peers.is_any_silent) = true;
            continue;
        }
        peers.has_reply = true;
        if (peer.is_loading()) {
            peers.is_any_loading = true;
        } else if (peer.is_master()) {
            peers.master = i;
        } else if (peer.link_up && SteadyClock::now() <= peer.last_heard_master + live_link_silence) {
            peers.is_any_connected = true;
        } else {
            peers.is_any_detached = peers.is_any_detached || peer.master == redis::parking_host;
            peers.has_witness = peers.has_witness || peer.link_up || peer.link_lost_at;
            const bool is_trusted =
                trusts_links && !peers.newer && peer.link_lost_at > node.started - old_hook_tolerance;
            if (is_trusted || newest_write(peer) > newest_write(nodes.at(peers.newer.value_or(index)))) peers.newer = i;
        }
    }
    return peers;
}

void Model::become_master(size_t index) {
    Node& node = nodes.at(index);
    StartHook& hook = node.hook;
    const Pod& pod = release->pods.at(index);
    const Peers peers = read_peers(index);
    const bool is_stop_clean = (!pod.has_crashed && !pod.was_replica) || hook.has_resynced;
    const bool has_complete_aof = persistence == Persistence::aof && is_stop_clean && !hook.has_resynced;
    const bool may_lack_writes = (peers.is_any_absent || peers.is_any_silent) && !peers.has_witness && !is_stop_clean;
    const bool may_be_isolated = peers.is_any_silent && !peers.has_reply;
    const bool has_reason_to_wait = peers.is_any_detached || may_be_isolated || may_lack_writes;
    const bool is_overdue = SteadyClock::now() >= *hook.selected_since + release->start_hook_timeout;
    const auto follow_peer = [&](size_t peer) {
        follow(node, hook.following = "redis-" + std::to_string(peer) + ".redis-headless");
    };
    const auto promote_own_pod = [&] {
        if (peers.master) follow(nodes.at(*peers.master), master_service);
        promote(node);
        node.is_promoted_by_reset = is_selector_reset;
        finish_start_hook(index);
        note_change();
    };

    if (peers.master) {
        const bool is_source = nodes.at(*peers.master).run_id == hook.source_run_id;
        if (is_source && (node.link_up || is_overdue)) return promote_own_pod();
        const bool has_replica = linked_replicas(*peers.master) > 0;
        const bool has_fence = nodes.at(*peers.master).settings.at("min-replicas-to-write") != "0";
        const bool has_no_own_writes = pod.was_replica || node.writes.empty();
        if (is_source || has_replica || (!has_fence && has_no_own_writes)) follow_peer(*peers.master);
        if (!is_source) hook.selected_since.reset();
    } else if (peers.is_any_connected || (peers.is_any_loading && !has_complete_aof)) {
        hook.selected_since.reset();
    } else if (has_reason_to_wait && !is_overdue) {
        return;
    } else if (!peers.newer) {
        promote_own_pod();
    } else {
        hook.source_run_id = nodes.at(*peers.newer).run_id;
        hook.selected_since = SteadyClock::now();
        promote(nodes.at(*peers.newer));
        follow_peer(*peers.newer);
        note_change();
    }
}

}  // namespace redisctl::simulation
