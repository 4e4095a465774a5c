#include "guard/hook_files.h"

#include "attachment/loss_accounting.h"
#include "attachment/master_data.h"
#include "attachment/master_tracking.h"
#include "model/hardening.h"
#include "rules/hook_files.h"
#include "session/node_container.h"

#include <algorithm>
#include <chrono>
#include <optional>

namespace redisctl::guard {

namespace {

constexpr Millis hook_log_interval{3'000}, longest_hook_search{60'000};
constexpr int64_t first_watching_hook = 4;

// Whether this master process took over from the replaced node. Its previous replication ID is then that node's last
// one, so an RDB with an unrelated ID is an older copy.
bool is_direct_successor(const model::GuardRecord& record, const NodeState& master,
                         const model::RecordedNode& replaced) {
    const auto entry = record.nodes.find(master.name);
    if (entry == record.nodes.end() || &entry->second == &replaced) return false;
    // On an isolated machine without a self-fence, the node can have restarted with a history of its own.
    if (replaced.was_cut_off && replaced.fence.min_replicas == 0) return false;
    const std::chrono::seconds uptime(master.view->uptime_seconds.value_or(0));
    const bool has_run_since = record.observed_at && *record.observed_at - uptime < replaced.replaced_at;
    return has_run_since && entry->second.linked_at <= replaced.replaced_at;
}

// An AOF is complete after a crash, but an RDB is not, and a replica may have lagged.
bool may_have_lost_last_writes(const NodeState& master, const rules::HookOutcome& outcome) {
    const bool has_older_rdb = outcome.stop == "crash" && !aof_size_of(*master.view);
    return outcome.stop == "power-loss" || has_older_rdb || outcome.has_copied_peer;
}

}  // namespace

std::map<std::string, std::string> HookFiles::find(GuardIo& io, const InstanceState& state,
                                                   model::GuardRecord& record) {
    std::map<std::string, std::string> found;
    const NodeState* master = live_master(state, record);
    for (const auto& [name, entry] : record.nodes) {
        const NodeState* node = state.node(name);
        const bool is_back = master != nullptr && node != nullptr && (node == master || node->is_connected_replica());
        if (!entry.replaced_at || !is_back) {
            searches_.erase(name);
            continue;
        }
        const std::optional<model::PodHook> hook = model::start_hook_of(*pod_of(state, *node));
        if (!hook) {
            found[name] = "";
            continue;
        }
        const Search first{Deadline::after(hook_log_interval), Deadline::after(longest_hook_search)};
        Search& search = searches_.try_emplace(name, first).first->second;
        if (!search.read_at.passed()) continue;
        search.read_at = first.read_at;

        // Without the log, the files may be there.
        rules::HookOutcome outcome{true, rules::saved_files_directory(*hook)};
        if (const auto lines = io.read_log(*node, *entry.replaced_at)) {
            outcome = rules::judge_hook_log(*lines, entry.was_cut_off, *master->view);
            // Such a hook also saves the files of a server that redisctl has attached.
            if (hook->version >= first_watching_hook && node != master) outcome.is_running = !outcome.is_replica;
        }
        if (outcome.may_predate_previous_master && is_direct_successor(record, *master, entry))
            outcome.directory.clear();
        if (outcome.is_running && !search.give_up_at.passed()) continue;
        if (outcome.keys_without_expiry)
            account_for_files(record, name,
                              {*outcome.keys_without_expiry, outcome.aof_size, outcome.bytes_ahead, outcome.stop});
        if (node == master && may_have_lost_last_writes(*master, outcome))
            account_for_lost_files(record, name, model::LostWrites::Verdict::unconfirmed);
        if (entry.has_older_copy) outcome.directory.clear();
        if (outcome.is_deleted && !outcome.directory.empty()) {
            account_for_lost_files(record, name, model::LostWrites::Verdict::lost);
            outcome.directory.clear();
        }
        found[name] = outcome.directory.empty() ? "" : rules::restorable_path(*node, *hook, outcome.directory);
    }
    return found;
}

}  // namespace redisctl::guard
