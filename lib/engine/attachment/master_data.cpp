#include "attachment/master_data.h"

#include "model/guard_timing.h"
#include "model/surviving_data.h"
#include "redis/history.h"
#include "redis/keyspace.h"
#include "redis/statistics.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace redisctl::guard {

namespace {

// A save lowers the count of changes, and pings do not raise it.
bool has_changed_since(const model::MasterData& before, const model::MasterData& now) {
    if (now.unsaved_changes > before.unsaved_changes) return true;
    return now.unsaved_changes < before.unsaved_changes &&
           redis::writes_in(now.offset - before.offset) == redis::Writes::certain;
}

// Keeps the newest sample that is at least timing::ordinary_lag old, and the later ones.
void add_offset_sample(std::vector<model::PolledOffset>& samples, const model::PolledOffset& sample) {
    constexpr Millis shortest_distance{500};
    // The clock of the previous guard may be ahead.
    std::erase_if(samples, [&](const model::PolledOffset& one) { return one.at > sample.at; });
    if (!samples.empty() && sample.at - samples.back().at < shortest_distance) return;
    samples.push_back(sample);
    while (samples.size() > 1 && sample.at - samples[1].at >= timing::ordinary_lag) samples.erase(samples.begin());
}

}  // namespace

model::MasterData master_data_of(const NodeState& node, model::WallTime now) {
    const redis::NodeView& view = *node.view;
    const int64_t offset = redis::offset_of(view).value_or(0);
    return {.node = node.name,
            .run_id = view.run_id,
            .replid = view.replid,
            .seen_at = now,
            .offset = offset,
            .written_offset = offset,
            .keys = redis::key_count(view),
            .keys_without_expiry = redis::keys_without_expiry(view),
            .unsaved_changes = redis::info_count(view, "rdb_changes_since_last_save"),
            .aof_size = aof_size_of(view)};
}

bool record_master_data(model::GuardRecord& record, const NodeState& master, model::WallTime now) {
    model::MasterData data = master_data_of(master, now);
    const model::MasterData* before = data_of_master(record);
    const bool is_comparable = before != nullptr && before->replid == data.replid && data.unsaved_changes;
    const bool has_changed = is_comparable && has_changed_since(*before, data);
    if (master.view->wanted_replicas > 0 && !has_changed) return false;
    if (is_comparable && !has_changed) data.written_offset = before->written_offset;

    if (record.written_replid != data.replid) {
        record.recent_offsets.clear();
        for (auto& [name, entry] : record.nodes)
            if (entry.left_at_offset) entry.left_at_offset = 0;
    }
    add_offset_sample(record.recent_offsets, {now, data.written_offset});
    record.written_replid = data.replid;
    record.written_offset = data.written_offset;
    record.master_data = std::move(data);
    return true;
}

int64_t required_offset(const model::GuardRecord& record) {
    const std::vector<model::PolledOffset>& samples = record.recent_offsets;
    const bool spans_lag = !samples.empty() && samples.back().at - samples.front().at >= timing::ordinary_lag;
    return spans_lag ? samples.front().offset : 0;
}

const model::MasterData* data_of_master(const model::GuardRecord& record) {
    const std::optional<model::MasterData>& data = record.master_data;
    return data && data->node == record.master && data->replid == record.written_replid ? &*data : nullptr;
}

std::optional<int64_t> aof_size_of(const redis::NodeView& view) {
    if (redis::info_count(view, "aof_enabled") != 1) return std::nullopt;
    return redis::info_count(view, "aof_current_size").value_or(0) +
           redis::info_count(view, "aof_buffer_length").value_or(0);
}

void record_aof(model::RecordedNode& entry, const NodeState& node) {
    const redis::NodeView& view = *node.view;
    const std::optional<int64_t> size = aof_size_of(view);
    // A master that has had neither a replica nor a write still has the history of its files.
    const bool has_new_history = view.backlog_active == true || view.wanted_replicas == 0;
    const bool knows_offset = node.is_master() ? has_new_history : node.is_connected_replica();
    if (!size || !knows_offset || view.loading == true) return;
    const bool is_being_rewritten = redis::info_count(view, "aof_rewrite_in_progress") == 1 ||
                                    redis::info_count(view, "aof_rewrite_scheduled") == 1;
    // After a full resync, the files have the old data until their rewrite ends.
    if (is_being_rewritten && node.is_replica()) return;

    model::RecordedAof aof{view.run_id, node.uid,
                           view.replid, redis::offset_of(view).value_or(0),
                           *size,       redis::keys_without_expiry(view),
                           0,           is_being_rewritten};
    if (const auto& before = entry.aof; before && before->run_id == aof.run_id && before->replid == aof.replid) {
        const int64_t growth = aof.size - before->size, unlogged = aof.offset - before->offset - growth;
        if (growth >= 0 && redis::writes_in(unlogged) == redis::Writes::certain) aof.unlogged_bytes = unlogged;
    }
    entry.aof = std::move(aof);
}

bool has_only_own_files(const NodeState& node) {
    const redis::NodeView& view = *node.view;
    if (view.loading == true) return false;
    if (!node.is_master()) return view.link_up != true && !view.link_down_seconds;
    // Before Redis 7.0, the promotion of a server that has only loaded an AOF ends its previous history at offset 0.
    return !aof_size_of(view) || model::has_never_replicated(view) || view.second_offset.value_or(0) <= 1;
}

int64_t missing_bytes(const model::MasterData& data, int64_t offset, const redis::NodeView& view) {
    const int64_t missing = std::max<int64_t>(data.written_offset - offset, 0);
    const bool has_same_keys = redis::keys_without_expiry(view) == data.keys_without_expiry;
    // Pings also come between a write and the poll that notices it.
    const bool was_idle = data.unsaved_changes == 0 || missing <= redis::most_idle_bytes;
    return has_same_keys && was_idle && redis::writes_in(missing) != redis::Writes::certain ? 0 : missing;
}

}  // namespace redisctl::guard
