#include "guard/older_copies.h"

#include "attachment/known_gaps.h"
#include "model/data_ranking.h"
#include "model/replication.h"
#include "model/surviving_data.h"
#include "redis/history.h"
#include "redis/keyspace.h"
#include "storage/storage.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string>
#include <system_error>
#include <vector>

namespace redisctl::guard {

namespace {

// Of an empty file beside the saved one.
constexpr const char* older_copy_suffix = ".older";

// The master has crashed before it saved an RDB of its own history, and a replica has that history.
bool has_rdb_from_before_its_promotion(const model::GuardRecord& record, const NodeState& node, const NodeState& kept) {
    if (!node.is_replica() || !kept.view || !has_loaded_older_rdb(record, node)) return false;
    const bool has_last_history = kept.view->replid == record.written_replid;
    return has_last_history && model::has_replication_history(*node.view) && node.view->replid != record.written_replid;
}

}  // namespace

bool has_only_older_copy(const model::GuardRecord& record, const NodeState& node, const NodeState& kept) {
    if (has_rdb_from_before_its_promotion(record, node, kept)) return true;
    const auto entry = record.nodes.find(node.name);
    if (entry == record.nodes.end() || entry->second.was_master || entry->second.replaced_at) return false;
    if (!node.is_replica() || node.view->read_only == false || !kept.view || has_known_gap(record, kept)) return false;
    if (redis::compare(*node.view, *kept.view).only_first > 0 || model::has_more_keys(*node.view, *kept.view))
        return false;
    // A replica that outlived its master can have writes that never reached the master's disk.
    // Once that master is back, a detached replica's gap may be only the writes since its return.
    const bool may_gap_be_new = kept.is_master() && redis::is_parked(*node.view);
    const bool has_outlived_master =
        node.view->link_down_seconds >= 0 && (may_gap_be_new || !has_known_gap(record, node));
    return !has_outlived_master;
}

bool has_sent_all_writes(const model::GuardRecord& record, const NodeState& node, const NodeState& kept) {
    const auto entry = record.nodes.find(node.name);
    if (node.name != record.master || entry == record.nodes.end() || entry->second.was_cut_off) return false;
    if (!node.is_replica() || node.view->read_only == false || !kept.is_replica()) return false;
    const bool has_outlived_master = kept.view->link_down_seconds >= 0 && !has_known_gap(record, kept);
    const bool shows_more_data = redis::compare(*node.view, *kept.view).only_first > 0 ||
                                 redis::keys_without_expiry(*node.view) != redis::keys_without_expiry(*kept.view);
    // Before 7.0, a shutdown does not wait for the replicas.
    return has_outlived_master && !shows_more_data && model::at_least(kept.view->version, "7.0") == true;
}

void set_aside_older_copies(const InstanceState& before, const model::GuardRecord& record, bool was_stop_clean,
                            changes::OperationResult& result) {
    const NodeState* kept = before.node(result.to);
    if (kept == nullptr) return;
    std::vector<changes::DivergentWrites>& saved = result.report.readings.saved;
    std::vector<std::string> files;
    std::erase_if(saved, [&](const changes::DivergentWrites& one) {
        const NodeState* node = before.node(one.node);
        if (!one.file.ends_with(".rdb") || node == nullptr) return false;
        const bool has_sent_all = was_stop_clean && has_sent_all_writes(record, *node, *kept);
        if (!has_sent_all && !has_only_older_copy(record, *node, *kept)) return false;
        const std::filesystem::path file(one.file);
        if (!storage::write_file(file.parent_path(), file.filename().string() + older_copy_suffix, "")) return false;
        files.push_back(one.file);
        return true;
    });
    if (files.empty() || !saved.empty()) return;
    result.lost_reason = fmt::format("the previous master's last writes; older copies of the data are kept in {}",
                                     fmt::join(files, " and "));
}

bool is_marked_as_older_copy(const std::filesystem::path& file) {
    std::error_code unreadable;
    return std::filesystem::exists(file.string() + older_copy_suffix, unreadable);
}

}  // namespace redisctl::guard
