#include "attachment/recorded_positions.h"

#include "attachment/master_data.h"
#include "model/data_position.h"
#include "model/surviving_data.h"
#include "redis/keyspace.h"
#include "redis/statistics.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <optional>

namespace redisctl::guard {

namespace {

using EvidenceSource = redis::Position::Source;

// A generous estimate of what the master can have written between its last poll and the outage.
int64_t plausible_growth(const model::GuardRecord& record) {
    const model::MasterData* data = data_of_master(record);
    if (data == nullptr || record.recent_offsets.empty()) return redis::most_idle_bytes;
    const int64_t recent = data->offset - record.recent_offsets.front().offset;
    const auto unobserved = std::chrono::ceil<std::chrono::seconds>(
        record.outage_since.value_or(record.observed_at.value_or(data->seen_at)) - data->seen_at);
    constexpr int64_t longest = 3'600, fastest = int64_t{1} << 40;
    return (std::clamp<int64_t>(recent, 0, fastest) + redis::most_idle_bytes) *
           (2 + std::clamp<int64_t>(unobserved.count(), 0, longest));
}

// A rewrite makes the AOF smaller. It leaves the keys, and next to nothing beside the new base file.
bool may_be_rewritten(const model::GuardRecord& record, const model::RecordedAof& aof, const redis::NodeView& view) {
    constexpr int64_t shortest_write = 19;
    const int64_t growth = plausible_growth(record);
    const int64_t beside_base = aof_size_of(view).value_or(0) - redis::info_count(view, "aof_base_size").value_or(0);
    const int64_t changed_keys = std::abs(redis::keys_without_expiry(view) - aof.keys_without_expiry);
    return (aof.is_being_rewritten || beside_base <= growth) && changed_keys <= growth / shortest_write;
}

redis::Position position_of_aof(const model::GuardRecord& record, const model::RecordedNode& entry,
                                const NodeState& node) {
    const model::RecordedAof& aof = *entry.aof;
    const int64_t growth = aof_size_of(*node.view).value_or(0) - aof.size;
    const int64_t offset = std::max<int64_t>(aof.offset + growth, 0);
    // Another pod may have a restored volume, with an AOF of any size.
    const bool has_same_volume = node.uid == aof.pod_uid;
    redis::Position position{.source = EvidenceSource::files,
                             .replid = aof.replid,
                             .at_least = offset,
                             .keys = redis::keys_without_expiry(*node.view)};
    if (growth < 0 && may_be_rewritten(record, aof, *node.view)) {
        if (has_same_volume) position.at_least = aof.offset;
    } else if (growth < 0) {
        position.at_most = offset;
    } else if (!has_same_volume && growth > plausible_growth(record)) {
        position.at_least = 0;
    } else {
        const bool is_complete = node.name == record.master && !entry.was_cut_off;
        if (is_complete) position.source = EvidenceSource::complete_files;
        position.at_most = offset + 2 * aof.unlogged_bytes + redis::most_idle_bytes;
        if (is_complete) position.at_least += 2 * aof.unlogged_bytes;
    }
    return position;
}

redis::Position position_of_loaded_aof(const model::GuardRecord& record, const NodeState& node) {
    redis::Position own = model::position_of(node);
    const auto entry = record.nodes.find(node.name);
    if (entry == record.nodes.end() || !entry->second.aof || entry->second.aof->run_id == node.view->run_id) return own;
    redis::Position recorded = position_of_aof(record, entry->second, node);
    if (own.is_empty && recorded.source != EvidenceSource::complete_files) return own;
    if (!own.is_of_files()) return recorded;
    // The hook's record is on the volume, so it also holds for a restored one. The guard's is more recent.
    const bool is_confirmed = recorded.at_least >= own.at_least && recorded.at_least <= own.at_most;
    if (!is_confirmed) return own;
    if (own.replid != recorded.replid) return recorded;
    own.at_least = recorded.at_least;
    return own;
}

redis::Position position_of_loaded_rdb(const model::GuardRecord& record, const NodeState& node) {
    redis::Position position = redis::position_of(*node.view);
    if (node.is_master() && !position.previous_replid.empty() && model::has_never_replicated(*node.view))
        position = {EvidenceSource::replica, position.previous_replid, position.branch_offset, position.branch_offset};

    const model::MasterData* data = data_of_master(record);
    if (data == nullptr || node.name != record.master || position.replid != data->replid) return position;
    if (missing_bytes(*data, position.at_least, *node.view) > 0) return position;
    // The polls have shown no write since, only pings.
    position.source = EvidenceSource::complete_files;
    position.at_least = std::max(position.at_least, data->offset);
    position.at_most = position.at_least + redis::most_idle_bytes;
    return position;
}

}  // namespace

redis::Position recorded_position(const model::GuardRecord& record, const NodeState& node) {
    const bool is_recorded_process = node.name == record.master && node.view->run_id == record.master_run_id;
    if (is_recorded_process || !has_only_own_files(node)) return model::position_of(node);
    return aof_size_of(*node.view) ? position_of_loaded_aof(record, node) : position_of_loaded_rdb(record, node);
}

redis::Position last_seen_position(const model::MasterData& data) {
    return {EvidenceSource::replica, data.replid, data.written_offset, data.written_offset};
}

}  // namespace redisctl::guard
