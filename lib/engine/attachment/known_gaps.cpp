#include "attachment/known_gaps.h"

#include "attachment/master_data.h"
#include "attachment/recorded_positions.h"
#include "model/guard_timing.h"
#include "model/hardening.h"
#include "model/replication.h"
#include "model/surviving_data.h"
#include "redis/history.h"
#include "redis/keyspace.h"
#include "redis/statistics.h"

#include <algorithm>
#include <cstdint>

namespace redisctl::guard {

namespace {

// The master's list comes first. It is from the same reply as its role, whereas a replica may be read after the master
// has died, and reports a link that a partition has cut as up.
bool is_linked_to(const InstanceState& state, const NodeState& master, const NodeState& node) {
    // It is listed as online while it loads a snapshot, but has none of the writes since.
    if (node.view && node.view->loading == true) return false;
    const redis::AttachedReplica* line = state.masters.current == master.name ? line_of(state, node.name) : nullptr;
    if (line != nullptr)
        return line->state == "online" && line->lag_seconds.value_or(0) <= timing::longest_silence_of_replica.count();
    return node.is_connected_replica() && node.view->replid == master.view->replid;
}

// The replica's own offset is newer than the one that it has acknowledged.
bool has_reached(const InstanceState& state, const NodeState& master, const NodeState& node, int64_t offset) {
    if (node.view && node.view->replid == master.view->replid) return redis::offset_of(*node.view) >= offset;
    const redis::AttachedReplica* line = line_of(state, node.name);
    return line == nullptr || line->offset.value_or(offset) >= offset;
}

bool has_all_writes_of(const NodeState& master, const NodeState& node) {
    return node.view && redis::compare(*master.view, *node.view).only_first == 0;
}

bool has_loaded_data(const redis::NodeView* view) {
    return view != nullptr && view->loading != true && redis::key_count(*view) > 0;
}

bool has_aof(const redis::NodeView& view) {
    return redis::info_count(view, "aof_enabled") == 1;
}

bool has_seen_writes(const model::GuardRecord& record, const redis::NodeView& replica) {
    return replica.replid == record.written_replid && replica.applied_offset >= record.written_offset;
}

bool lacks_required_offset(const model::GuardRecord& record, const redis::NodeView& view) {
    if (view.replid != record.written_replid || !model::has_replication_history(view)) return false;
    return redis::offset_of(view) < required_offset(record) && gap_in_bytes(record, view) != 0;
}

// The history that a promotion has begun, before a poll has seen its master accept writes.
bool is_on_unseen_history(const model::GuardRecord& record, const redis::NodeView& view) {
    return record.written_offset == unseen_offset && !view.replid2.empty() && view.replid2 == record.written_replid;
}

// `view` is of the recorded master's next process, in either role.
bool is_from_older_rdb(const model::GuardRecord& record, const redis::NodeView& view) {
    if (record.written_replid.empty() || record.written_offset == unseen_offset || has_aof(view)) return false;
    const bool is_master = view.role == redis::Role::master;
    const bool has_replicated =
        is_master ? !model::has_never_replicated(view) : view.link_down_seconds || view.link_up == true;
    // A master without a backlog saves no offset, so such a file can be complete.
    const bool has_offset = is_master ? !view.replid2.empty() : model::has_replication_history(view);
    if (has_replicated || (!has_offset && redis::key_count(view) > 0)) return false;
    return gap_in_bytes(record, view) != 0;
}

}  // namespace

void record_gaps(model::GuardRecord& record, const InstanceState& state, const NodeState& master, model::WallTime now) {
    const bool accepts_writes = record_master_data(record, master, now);
    const int64_t required = master.view->replid == record.written_replid ? required_offset(record) : 0;
    for (auto& [name, entry] : record.nodes) {
        const NodeState* node = state.node(name);
        const bool is_linked = node == &master || (node != nullptr && is_linked_to(state, master, *node));
        const bool keeps_up = is_linked && has_reached(state, master, *node, required);
        const bool is_current = keeps_up || (node != nullptr && has_all_writes_of(master, *node));
        if (is_current || accepts_writes) entry.has_gap = !is_current;
        if (is_linked)
            entry.left_at_offset.reset();
        else if (!entry.left_at_offset && accepts_writes)
            entry.left_at_offset = master.view->master_offset;
    }
}

void record_unordered_stops(model::GuardRecord& record, const InstanceState& state) {
    const auto recorded = record.nodes.find(record.master);
    // Without the hooks, a replica that waits may never become Ready, and so hold back the master's pod.
    const bool lacks_hooks = !state.pods.empty() && !model::is_hardened(state);
    if (recorded == record.nodes.end() || lacks_hooks) return;
    if (const NodeState* master = state.node(record.master)) {
        const bool is_deleted = master->terminating || master->uid != recorded->second.pod_uid;
        if (!is_deleted || master->worker.has_failed()) return;
    }
    for (auto& [name, entry] : record.nodes) {
        const redis::NodeView* view = state.view_of(name);
        const bool has_outlived_master = view != nullptr && view->run_id == entry.run_id;
        if (name != record.master && !has_outlived_master) entry.has_gap = true;
    }
}

void record_unseen_writes(model::GuardRecord& record, const InstanceState& state) {
    const auto master = record.nodes.find(record.master);
    if (master == record.nodes.end() || master->second.was_master) return;
    const auto has_followed_it = [&](const NodeState& node) {
        return node.view && is_on_unseen_history(record, *node.view);
    };
    const bool was_fenced = master->second.fence.min_replicas > 0 && std::ranges::none_of(state.nodes, has_followed_it);
    if (was_fenced || !model::is_hardened(state)) return;
    for (auto& [name, entry] : record.nodes) {
        const redis::NodeView* view = state.view_of(name);
        const bool has_reached_master =
            view != nullptr && model::has_replication_history(*view) && view->replid != record.written_replid;
        if (name != record.master && !has_reached_master) entry.has_gap = true;
    }
}

bool has_known_gap(const model::GuardRecord& record, const NodeState& node) {
    if (record.written_replid.empty() || node.name == record.master) return false;
    // It may have caught up since the guard last saw the master.
    if (node.view && has_seen_writes(record, *node.view)) return false;
    if (node.view && lacks_required_offset(record, *node.view)) return true;
    const auto entry = record.nodes.find(node.name);
    return entry == record.nodes.end() || entry->second.has_gap;
}

std::optional<int64_t> gap_in_bytes(const model::GuardRecord& record, const redis::NodeView& view) {
    const std::optional<int64_t> offset = redis::extent(view, record.written_replid);
    if (!offset || record.written_offset == unseen_offset) return std::nullopt;
    const model::MasterData* data = data_of_master(record);
    return data != nullptr ? missing_bytes(*data, *offset, view)
                           : std::max<int64_t>(record.written_offset - *offset, 0);
}

std::vector<std::string> absent_nodes_with_more_data(const model::GuardRecord& record, const InstanceState& state,
                                                     model::WallTime linked_since) {
    std::optional<int64_t> furthest;
    for (const NodeState& node : state.nodes)
        if (has_loaded_data(state.view_of(node.name)))
            furthest = std::max(furthest, redis::extent(*node.view, record.written_replid));

    std::vector<std::string> names;
    for (const auto& [name, entry] : record.nodes) {
        const redis::NodeView* view = state.view_of(name);
        const bool is_scaled_away = state.node(name) == nullptr && state.missing_pods == 0;
        if ((view != nullptr && view->loading != true) || is_scaled_away) continue;
        const bool has_left_earlier = entry.left_at_offset && entry.left_at_offset <= furthest;
        if (name == record.master || (entry.linked_at >= linked_since && !has_left_earlier)) names.push_back(name);
    }
    return names;
}

bool is_on_masters_history(const model::GuardRecord& record, const redis::NodeView& view) {
    return view.replid == record.written_replid || is_on_unseen_history(record, view);
}

bool has_loaded_older_rdb(const model::GuardRecord& record, const NodeState& node) {
    if (node.name != record.master || !node.view) return false;
    if (node.view->run_id == record.master_run_id || node.view->loading == true) return false;
    return is_from_older_rdb(record, *node.view);
}

bool is_outdated_by_record(const model::GuardRecord& record, const InstanceState& state, const NodeState& node) {
    const bool lacks_writes = has_loaded_older_rdb(record, node) || has_known_gap(record, node);
    if (!node.view || !lacks_writes) return false;
    return std::ranges::any_of(state.nodes, [&](const NodeState& other) {
        if (&other == &node || !has_loaded_data(state.view_of(other.name))) return false;
        if (model::lacks_most_keys_of(*other.view, *node.view)) return false;
        if (redis::contains(recorded_position(record, node), recorded_position(record, other))) return false;
        const bool has_copied_node = other.is_connected_replica() && other.master_node == node.name;
        if (has_copied_node) return false;
        const bool is_on_last_history =
            record.written_offset != unseen_offset && other.view->replid == record.written_replid;
        const bool is_later_history = is_on_last_history && node.view->replid != record.written_replid;
        const bool has_later_writes = has_aof(*other.view) || is_on_unseen_history(record, *other.view);
        return is_later_history || (has_later_writes && !has_known_gap(record, other));
    });
}

bool is_deposed_master(const model::GuardRecord& record, const NodeState& node) {
    const auto entry = record.nodes.find(node.name);
    return node.is_master() && entry != record.nodes.end() && entry->second.was_master && has_known_gap(record, node);
}

bool has_only_complete_copy(const model::GuardRecord& record, const InstanceState& state) {
    const redis::NodeView* view = state.view_of(record.master);
    if (!has_loaded_data(view)) return false;
    if (record.written_replid.empty() || (!has_aof(*view) && !has_seen_writes(record, *view))) return false;
    return std::ranges::all_of(record.nodes, [&](const auto& entry) {
        const NodeState* node = state.node(entry.first);
        if (node != nullptr && node->view && model::lacks_most_keys_of(*view, *node->view)) return false;
        return entry.first == record.master || (node != nullptr ? has_known_gap(record, *node) : entry.second.has_gap);
    });
}

void record_replaced_nodes(model::GuardRecord& record, const NodeState& successor) {
    const bool is_planned = !record.outage_since && record.master != successor.name;
    if (is_planned || record.master_run_id == successor.view->run_id) return;
    const bool gives_up_writes = has_known_gap(record, successor);
    // Even a replica that had left can then be ahead.
    const bool goes_back = successor.name == record.master && is_from_older_rdb(record, *successor.view);
    const bool has_restarted = successor.is_replica() && has_only_own_files(successor);
    for (auto& [name, entry] : record.nodes) {
        // A replica that is away may have stopped later. Like an old master, it is saved before it is attached.
        const bool may_have_more = (gives_up_writes || has_restarted) && !entry.has_gap;
        if (may_have_more && name != successor.name) entry.was_master = true;
        const bool has_those_writes = goes_back || (gives_up_writes && !entry.has_gap);
        if (name != record.master && !has_those_writes) continue;
        entry.has_older_copy = false;
        if (!entry.replaced_at) entry.replaced_at = record.outage_since ? record.outage_since : record.observed_at;
        entry.was_cut_off |= gives_up_writes;
    }
}

}  // namespace redisctl::guard
