// The steps of a restore: safety backup, deleting the keys, writing those of the backup, and comparing.
#include "base/interrupt.h"
#include "base/text.h"
#include "changes/lock/host_lock.h"
#include "redis/reply_error.h"
#include "restore/restore.h"
#include "restore/safety_backup.h"
#include "restore/unlink_keys.h"
#include "runner/task_run.h"
#include "runner/wait.h"
#include "session/staging_keys.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <iterator>
#include <string>

namespace redisctl {

namespace {

// `prefix`: of the copies; empty: none are made.
changes::Task conflicts_task(const std::string& prefix) {
    changes::Task task{.id = "conflicts",
                       .why = "Compare the keys that already exist with the backup.",
                       .lines = {"TYPE, MEMORY USAGE and DUMP, for each skipped key"},
                       .kind = changes::Task::Kind::reads};
    if (prefix.empty()) return task;
    task.why = fmt::format("Restore the keys that already exist and differ as {}KEY.", printable(prefix));
    task.lines.push_back(fmt::format("RESTORE {}key ttl value ABSTTL, for each that differs", prefix));
    task.kind = changes::Task::Kind::changes;
    return task;
}

}  // namespace

// Before the first step, whichever that is.
Result<void> Restore::begin(changes::TaskRun& run) {
    if (std::exchange(has_begun_, true)) return {};
    const bool same_process = resumed_at_ && stopped_->goes_on_in(*target_);
    if (run.journal() != nullptr && !same_process)
        TRY(note_begin(*run.journal(), *file_, *target_, mode_, master_->name));
    // The user may have taken long to confirm, so check the master again.
    TRY_ASSIGN(const Holding now, ask_holdings(context_, {master_}).front());
    if (now.view.run_id != target_->run_id || now.view.role != redis::Role::master)
        return fail(Error{ErrorCode::refused, fmt::format("{} has changed", master_->name),
                          "it was restarted, or is no longer the master", resumed_at_ ? "" : "run the command again",
                          "ROLE_CHANGED"});
    if (!resumed_at_ && mode_ == RestoreMode::into_empty && sum_of(now.keys) > 0)
        return fail(Error{ErrorCode::refused, fmt::format("{} is no longer empty", master_->name),
                          fmt::format("it has {} keys now", sum_of(now.keys)), restore_modes_hint(options_.selection),
                          "NOT_EMPTY"});
    return {};
}

std::optional<RestoreRecord> Restore::record() const {
    if (!target_->spare_database) return std::nullopt;
    return RestoreRecord{
        *target_->spare_database, change_.id(), options_.command,
        file_->manifest ? file_->manifest->id : std::filesystem::path(file_->path).filename().string()};
}

// The record of an earlier restore is removed together with this one.
void Restore::store_record(changes::TaskRun& run) {
    const std::optional<RestoreRecord> ours = record();
    Result<void> stored = ours ? store_restore_record(context_, *master_, *ours) : Result<void>{};
    if (!stored)
        run.add_warning({stored.error().code,
                         "if the restore is interrupted, the interruption will be recorded only on this machine",
                         stored.error().message, "", "NOT_RECORDED"});
    if (ours && stored) recorded_in_.insert(ours->database);
    if (target_->record) recorded_in_.insert(target_->record->database);
}

void Restore::remove_record(changes::TaskRun& run) {
    const interrupt::Patience until_second_signal(2);
    for (const uint64_t database : std::exchange(recorded_in_, {}))
        if (const Result<void> removed = remove_restore_record(context_, *master_, database); !removed)
            run.add_warning({removed.error().code, "the restore is still marked as unfinished on the master",
                             removed.error().message, Hint("status"), "RESTORE_UNFINISHED"});
}

void Restore::remove_temporary_keys(changes::TaskRun& run) {
    const interrupt::Patience until_second_signal(2);
    if (const Result<void> removed = remove_staging_keys(context_, *master_); !removed)
        run.add_warning({removed.error().code, fmt::format("a temporary key {}N may be left", staging_key_prefix),
                         removed.error().message, continue_command_, "RESTORE_UNFINISHED"});
}

Result<void> Restore::save_current_data(changes::TaskRun& run) {
    const SaveSettings settings{.dir = safety_dir_, .encodings = {safety_encoding_}};
    TRY_ASSIGN(const std::string path, save_safety_backup(context_, seen_->state(), settings, run));
    result_.safety_backup = path;
    return run.journal() ? note_safety_backup(*run.journal(), path, undo_command(path)) : Result<void>{};
}

// The record comes first, so that the master never has only some of its keys without it.
Result<void> Restore::delete_keys_one_by_one(changes::TaskRun& run) {
    store_record(run);
    const KeysToUnlink keys{.spared = {changes::lock_key, std::string(redis::restore_record_key)}};
    const Result<void> deleted = unlink_keys(context_, *master_, keys, run, has_emptied_);
    if (!deleted && !has_emptied_ && !target_->record) remove_record(run);
    TRY(deleted);
    if (target_->functions && !target_->functions->empty()) {
        run.mark_changed();
        const fleet::Call call{master_, {{"FUNCTION", "FLUSH", "ASYNC"}}};
        TRY_ASSIGN(const auto replies,
                   context_.fleet().exec({&call, 1}, Deadline::after(Millis(30'000))).front().replies);
        if (replies.front().is_error()) return fail(redis::reply_error(replies.front(), "FUNCTION"));
    }
    return run.journal() ? note_emptied(*run.journal()) : Result<void>{};
}

Result<void> Restore::delete_keys(changes::TaskRun& run) {
    if (!target_->has_flush) return delete_keys_one_by_one(run);
    fleet::Call call{master_, {{"FLUSHALL", "ASYNC"}}, {}, true};
    if (target_->functions && !target_->functions->empty()) call.requests.push_back({"FUNCTION", "FLUSH", "ASYNC"});
    const size_t flushes = call.requests.size();
    // In the same write, so that the master is never empty without the record.
    const std::optional<RestoreRecord> ours = record();
    if (ours) std::ranges::move(restore_record_requests(*ours), std::back_inserter(call.requests));
    const fleet::Outcome outcome = context_.fleet().exec({&call, 1}, Deadline::after(Millis(30'000))).front();
    // The flush may have run although no reply arrived.
    if (!outcome.replies) run.mark_changed();
    TRY(outcome.replies);
    has_emptied_ = !outcome.replies->front().is_error();
    if (ours && !outcome.replies->back().is_error()) recorded_in_.insert(ours->database);
    if (!has_emptied_ && !target_->record) remove_record(run);
    for (size_t i = 0; i < flushes; i++) {
        const redis::Value& reply = (*outcome.replies)[i];
        if (reply.is_error()) return fail(redis::reply_error(reply, call.requests[i].front()));
        run.mark_changed();
    }
    return run.journal() ? note_emptied(*run.journal()) : Result<void>{};
}

// Deleted keys are freed in the background, and count against maxmemory until then.
Result<void> Restore::start_watching_memory() {
    memory_->budget().is_overridden = accepts_evictions();
    const changes::WaitOptions wait{"the deleted keys are not freed yet", Millis(60'000)};
    Result<void> freed = changes::wait_until(context_, wait, [&]() -> Result<std::string> {
        TRY_ASSIGN(const Holding now, ask_holdings(context_, {master_}).front());
        evictions_ = {};
        evictions_.update(now.info);
        memory_->update(0, now.info);
        const bool is_freeing = has_emptied_ && redis::count_of(now.info, "lazyfree_pending_objects") > 0;
        return is_freeing && evictions_.can_evict() ? "waiting until the deleted keys are freed" : "";
    });
    if (!freed && freed.error().reason == wait.reason) return {};
    return freed;
}

ReplayTask Restore::replay_task(changes::TaskRun& run) {
    ReplayTask task{master_, &*target_, &*file_, !keeps_live_keys(mode_), prefix_of_all_keys()};
    task.keep_going = [&run] { return run.lock().check(); };
    task.memory = &*memory_;
    if (!accepts_evictions()) task.evictions = &evictions_;
    return task;
}

Result<void> Restore::send_keys(changes::TaskRun& run) {
    TRY(start_watching_memory());
    // If the position cannot be written, --resume only sends some keys again.
    const auto note = [&] {
        if (run.journal()) (void)note_place(*run.journal(), *file_, result_.replayed);
    };
    ReplayTask task = replay_task(run);
    constexpr Millis between_notes{200};
    Deadline note_at = Deadline::after(between_notes);
    task.acknowledged = [&] {
        if (!note_at.passed()) return;
        note();
        note_at = Deadline::after(between_notes);
    };
    result_.begun = true;
    const Replayed& replayed = result_.replayed;
    const uint64_t behind = replayed.place;
    store_record(run);
    const bool may_follow_interruption = resumed_at_ || target_->record || !target_->spare_database;
    if (may_follow_interruption) remove_temporary_keys(run);
    const Result<void> done = replay(context_, task, result_.replayed);
    note();
    if (done || evictions_.can_evict()) observe_losses();
    if (evictions_.evicted() > 0) note();
    if (target_->stages) remove_temporary_keys(run);
    const bool unsure =
        !done && (done.error().code == ErrorCode::unreachable || done.error().code == ErrorCode::timeout);
    const bool has_written = unsure || replayed.place > behind || target_->stages;
    if (has_written) run.mark_changed();
    if (done || !(has_written || has_emptied_ || resumed_at_ || target_->record)) remove_record(run);
    if (!done) {
        Error error = done.error();
        if (error.code == ErrorCode::interrupted) error.message = "interrupted before all keys were restored";
        const std::string so_far = fmt::format("{} of {} keys were restored", replayed.keys(), file_->facts.keys());
        error.cause += (error.cause.empty() ? "" : "; ") + so_far;
        return fail(std::move(error));
    }
    report_refusals(replayed, run);
    return {};
}

Result<void> Restore::compare(changes::TaskRun& run) {
    const InstanceState& state = seen_->state();
    std::vector<const fleet::Node*> replicas;
    ReplicaWait wait;
    if (const Result<Millis> timeout = parse_duration(options_.wait)) wait.timeout = *timeout;
    for (const NodeState& seen : seen_->state().nodes) {
        if (seen.name == master_->name || seen.master_node != master_->name) continue;
        const auto node = std::ranges::find(state.nodes, seen.name, &fleet::Node::name);
        if (node != state.nodes.end()) replicas.push_back(&*node);
        if (options_.wait.empty() && seen.view && seen.view->link_up != true) wait.unlinked.insert(seen.name);
    }
    result_.compared = compare_restored(context_, *master_, replicas, *target_, result_.replayed, mode_, wait);
    judge_losses(run);
    for (const Error& warning : result_.compared->warnings) run.add_warning(warning);
    return result_.compared->error ? Result<void>(fail(*result_.compared->error)) : Result<void>{};
}

std::vector<std::string> Restore::replay_lines() const {
    const char* replace = keeps_live_keys(mode_) ? "" : " REPLACE";
    if (!file_) return {fmt::format("RESTORE key ttl value{} ABSTTL, for each key", replace)};
    std::vector<std::string> lines;
    if (mode_ == RestoreMode::prefixed)
        lines.push_back("each key gets the prefix " + options_.selection.prefix);
    else if (file_->selected_functions() > 0)
        lines.push_back(fmt::format("FUNCTION LOAD{} code, for each library", replace));
    for (const auto& [number, database] : file_->databases)
        if (database.live > 0)
            lines.push_back(
                fmt::format("SELECT {}; RESTORE key ttl value{} ABSTTL, {} times", number, replace, database.live));
    if (target_->stages)
        lines.push_back(fmt::format("large keys: in pieces to {}, then RENAMENX in a script", staging_key(0)));
    if (resumed_at_ && *resumed_at_ > 0)
        lines.push_back(fmt::format("skipping the first {} (already restored)", *resumed_at_));
    return lines;
}

std::vector<changes::Task> Restore::tasks(bool has_keys, const std::string& folder) {
    if (has_keys && !options_.no_safety_backup) safety_dir_ = options_.dir.empty() ? folder : options_.dir;
    const auto call = [&](auto method) {
        return [this, method](changes::TaskRun& run) {
            return begin(run).and_then([&] { return std::invoke(method, *this, run); });
        };
    };
    const bool empties = mode_ == RestoreMode::replace_all && !resumed_at_;
    std::vector<changes::Task> tasks;
    if (!safety_dir_.empty() && !resumed_at_) {
        tasks.push_back(safety_backup_task(safety_dir_));
        tasks.back().run = call(&Restore::save_current_data);
    }
    if (empties) {
        const bool flushes = !target_ || target_->has_flush;
        tasks.push_back({.id = "empty",
                         .why = flushes ? "Delete all current keys (FLUSHALL)." : "Delete all current keys.",
                         .lines = {flushes ? "FLUSHALL ASYNC" : "SCAN and UNLINK, in each database"},
                         .no_return = true,
                         .run = call(&Restore::delete_keys)});
        if (target_ && target_->functions && !target_->functions->empty())
            tasks.back().lines.emplace_back("FUNCTION FLUSH");
    }
    tasks.push_back({.id = "replay",
                     .why = "Write each key to the master, which sends it to its replicas.",
                     .lines = replay_lines(),
                     .no_return = !empties,
                     .run = call(&Restore::send_keys)});
    if (keeps_live_keys(mode_)) {
        tasks.push_back(conflicts_task(copies_conflicts() ? options_.selection.prefix : ""));
        tasks.back().run = call(&Restore::handle_conflicts);
    }
    tasks.push_back({.id = "compare",
                     .why = "Compare the number of keys on the master and its replicas.",
                     .lines = {"INFO keyspace, on each node"},
                     .kind = changes::Task::Kind::reads,
                     .run = call(&Restore::compare)});
    for (changes::Task& task : tasks) task.node = master_->name;
    return tasks;
}

}  // namespace redisctl
