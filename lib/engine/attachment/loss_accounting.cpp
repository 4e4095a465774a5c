#include "attachment/loss_accounting.h"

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
#include <chrono>

namespace redisctl::guard {

namespace {

using LossVerdict = model::LostWrites::Verdict;

constexpr const char* stop_in_unread_log = "unread";

model::LostWrites loss_event_at(model::WallTime time, std::string from, std::string to) {
    return {std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count(), std::move(from), std::move(to)};
}

// The offset at which the node was promoted, or will be. Offsets continue across promotions.
std::optional<int64_t> offset_at_promotion(const redis::NodeView& view) {
    if (view.role == redis::Role::replica)
        return model::has_replication_history(view) ? redis::offset_of(view) : std::nullopt;
    return view.second_offset > 1 ? std::optional(*view.second_offset - 1) : std::nullopt;
}

// Sets the amounts, and says whether the successor has what the last poll saw on the old master.
LossVerdict compare_with_last_poll(const model::GuardRecord& record, const NodeState& successor,
                                   model::LostWrites& event) {
    const model::MasterData& data = *record.master_data;
    const redis::NodeView& view = *successor.view;
    const auto verdict_at = [&](int64_t offset) {
        event.bytes = missing_bytes(data, offset, view);
        return event.bytes > 0 ? LossVerdict::lost : LossVerdict::kept;
    };
    if (data.keys == 0 && redis::key_count(view) == 0) return LossVerdict::kept;
    const std::optional<int64_t> offset = offset_at_promotion(view);
    // A replica that has followed a later master has caught up under that master's ID.
    if (const std::optional<int64_t> shared = redis::extent(view, data.replid))
        return verdict_at(std::max(*shared, offset.value_or(0)));
    // Later, only a common replication ID shows that the master has the same dataset.
    if (record.observed_at.value_or(model::WallTime::max()) > data.seen_at + timing::record_lifetime)
        return LossVerdict::unconfirmed;
    // Offsets continue across promotions, but not across a restart from an AOF.
    const bool has_own_aof = aof_size_of(view) && has_only_own_files(successor);
    const bool may_have_continued = offset >= data.written_offset || !aof_size_of(view) || successor.name == data.node;
    if (offset && !has_own_aof && may_have_continued) return verdict_at(*offset);

    const redis::Position files = recorded_position(record, successor);
    const redis::Divergence difference = redis::compare(files, last_seen_position(data));
    if (difference.relation == redis::Relation::contains)
        return files.at_most ? LossVerdict::kept : LossVerdict::unconfirmed;
    if (!record.outage_since && successor.name != data.node) return LossVerdict::unconfirmed;

    // Clients may have added keys since a master has loaded its RDB.
    int64_t keys = redis::keys_without_expiry(view);
    if (!aof_size_of(view)) keys = std::min(keys, redis::info_count(view, "rdb_last_load_keys_loaded").value_or(keys));
    const int64_t missing_keys = std::max<int64_t>(data.keys_without_expiry - keys, 0);
    // A node that is a master already may have caught up while the guard did not poll.
    const bool has_gap = has_known_gap(record, successor) && (successor.is_replica() || missing_keys > 0);
    // A master that was cut off may have deleted them, unless the offset of its RDB has gone back.
    const auto old = record.nodes.find(data.node);
    const bool has_gone_back = !aof_size_of(view) && redis::offset_of(view) < data.written_offset;
    const bool may_be_deleted = old != record.nodes.end() && old->second.was_cut_off && !has_gone_back;
    const bool lacks_keys =
        !may_be_deleted && (2 * missing_keys > data.keys_without_expiry || (missing_keys > 0 && !aof_size_of(view)));
    if (difference.missing_bytes == 0 && !has_gap && !lacks_keys) return LossVerdict::unconfirmed;
    event.bytes = difference.missing_bytes;
    event.keys = missing_keys;
    return LossVerdict::lost;
}

model::Succession succession_by(const model::MasterData& data, const redis::NodeView& successor, bool is_loss) {
    model::Succession succession{.is_loss = is_loss};
    const std::optional<int64_t> shared = redis::extent(successor, data.replid);
    if (successor.role == redis::Role::replica) succession.keys_without_expiry = redis::keys_without_expiry(successor);
    // Before Redis 7.0, the AOF has longer forms of some commands than the replication stream.
    if (shared && data.aof_size && model::at_least(successor.version, "7.0") == true)
        succession.aof_size = std::max<int64_t>(*data.aof_size + *shared - data.offset, 0);
    return succession;
}

// Whether the files have everything that their server accepted. An RDB has that only if it was saved at the end.
bool are_files_complete(const model::RecordedNode& entry, const LoadedData& loaded) {
    if (loaded.stop == "clean" || (loaded.stop == "crash" && loaded.aof_size)) return true;
    return loaded.stop.empty() && !entry.was_cut_off;
}

}  // namespace

void account_for_promotion(model::GuardRecord& record, const NodeState& successor) {
    if (!record.master_data || record.master_data->run_id == successor.view->run_id) return;
    // The target of a planned failover catches up after this view. The next poll shows how far.
    if (successor.is_replica() && !record.outage_since) return;

    const model::MasterData data = *record.master_data;
    const auto old = record.nodes.find(data.node);
    const bool has_failed = (record.outage_since || successor.name == data.node) && !data.has_stepped_down;
    const bool is_replaced = has_failed && old != record.nodes.end() && old->second.replaced_at;
    model::LostWrites event =
        loss_event_at(is_replaced ? *old->second.replaced_at : data.seen_at, data.node, successor.name);
    event.verdict = compare_with_last_poll(record, successor, event);
    const bool is_loss = event.is_loss();
    // It may fail too before a poll has seen it accept writes.
    record.master_data = master_data_of(successor, record.observed_at.value_or(data.seen_at));
    if (is_replaced) {
        old->second.succession = succession_by(data, *successor.view, is_loss);
        // Only the old master's own files can have what it accepted after the last poll.
        const bool has_copied_peer = redis::info_count(*successor.view, "total_net_repl_input_bytes") > 0;
        const bool has_own_files = successor.name == data.node && has_only_own_files(successor) && !has_copied_peer;
        if (has_own_files && event.verdict == LossVerdict::kept) old->second.has_older_copy = true;
        if (!is_loss && (!has_own_files || old->second.was_cut_off)) event.verdict = LossVerdict::unconfirmed;
        old->second.was_cut_off |= is_loss;
    }
    if (is_loss || is_replaced) model::add_evidence(record.unreported_losses, event);
}

void account_for_files(model::GuardRecord& record, const std::string& node, const LoadedData& loaded) {
    model::RecordedNode& entry = record.nodes.at(node);
    if (!entry.replaced_at || !entry.succession) return;
    const model::Succession succession = *entry.succession;
    if (loaded.stop != stop_in_unread_log) entry.succession.reset();
    std::optional<int64_t> ahead = loaded.bytes_ahead;
    if (loaded.aof_size && succession.aof_size) ahead = *loaded.aof_size - *succession.aof_size;
    // A master that restarted from its own files and kept its role has everything in those files.
    const bool is_own_successor = node == record.master && entry.has_older_copy;
    if (is_own_successor) ahead = 0;
    if (!ahead) return;

    model::LostWrites event = loss_event_at(*entry.replaced_at, node, record.master);
    const int64_t more_keys =
        loaded.keys_without_expiry - succession.keys_without_expiry.value_or(loaded.keys_without_expiry);
    const redis::Writes writes = redis::writes_in(*ahead);
    if (writes == redis::Writes::certain || (writes == redis::Writes::possible && more_keys != 0)) {
        event.bytes = *ahead;
        event.keys = std::max<int64_t>(more_keys, 0);
        return model::add_evidence(record.unreported_losses, event);
    }
    // An AOF lacks the pings. A shorter one may have been rewritten, with any writes, or is on another volume.
    const int64_t unlogged = entry.aof ? 2 * entry.aof->unlogged_bytes : 0;
    const bool has_same_end = *ahead >= (loaded.aof_size ? -redis::most_idle_bytes - unlogged : 0) && more_keys == 0;
    entry.has_older_copy = writes == redis::Writes::none && (has_same_end || !loaded.aof_size);
    if (!entry.has_older_copy || !has_same_end || succession.is_loss || !are_files_complete(entry, loaded)) return;
    event.verdict = LossVerdict::kept;
    model::add_evidence(record.unreported_losses, event);
}

void account_for_returned_nodes(model::GuardRecord& record, const InstanceState& state, const NodeState& master) {
    const std::string& old_history = master.view->replid2;
    for (const NodeState& node : state.nodes) {
        if (&node == &master || !node.view || !record.nodes.contains(node.name)) continue;
        const redis::NodeView& view = *node.view;
        const bool has_resynced = view.link_up == true || view.link_down_seconds || view.is_resyncing;
        // A repair counts the writes of a master that has kept running.
        const bool has_kept_running = node.is_master() && !view.replicas.empty();
        const bool is_old_process = node.is_master() && view.replid == old_history;
        if (view.loading == true || has_resynced || has_kept_running || is_old_process) continue;

        LoadedData loaded{redis::keys_without_expiry(view), aof_size_of(view)};
        const std::optional<int64_t> own = redis::extent(view, old_history);
        const std::optional<int64_t> shared = redis::extent(*master.view, old_history);
        if (own && shared) loaded.bytes_ahead = *own - *shared;
        if (model::is_hardened(state)) loaded.stop = stop_in_unread_log;
        account_for_files(record, node.name, loaded);
    }
}

void account_for_divergent_writes(model::GuardRecord& record, const changes::DivergentWrites& writes,
                                  model::WallTime now) {
    const auto entry = record.nodes.find(writes.node);
    const std::optional<model::WallTime> replaced_at =
        entry == record.nodes.end() ? std::nullopt : entry->second.replaced_at;
    model::LostWrites event = loss_event_at(replaced_at.value_or(now), writes.node, writes.versus);
    const bool has_writes =
        writes.writes ? *writes.writes > 0 : redis::writes_in(writes.bytes.value_or(0)) == redis::Writes::certain;
    if (has_writes) {
        event.writes = writes.writes.value_or(0);
        event.bytes = writes.bytes.value_or(0);
    } else if (replaced_at && writes.writes && writes.whole) {
        event.verdict = LossVerdict::kept;
        entry->second.has_older_copy = true;
    } else {
        return;
    }
    model::add_evidence(record.unreported_losses, event);
}

void account_for_lost_files(model::GuardRecord& record, const std::string& node, LossVerdict verdict) {
    const auto entry = record.nodes.find(node);
    if (entry == record.nodes.end() || !entry->second.replaced_at) return;
    model::LostWrites event = loss_event_at(*entry->second.replaced_at, node, record.master);
    event.verdict = verdict;
    std::erase_if(record.unreported_losses, [&](const model::LostWrites& known) {
        return known.at == event.at && known.verdict == LossVerdict::kept;
    });
    model::add_evidence(record.unreported_losses, event);
}

}  // namespace redisctl::guard
