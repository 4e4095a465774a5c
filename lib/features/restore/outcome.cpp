// Judges what a restore has written: which keys it has skipped, and which the master has lost meanwhile.
#include "base/interrupt.h"
#include "base/reasons.h"
#include "base/text.h"
#include "restore/conflict_report.h"
#include "restore/restore.h"
#include "runner/task_run.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl {

// The master's replies decide which keys are compared, because clients create keys after the plan is made.
Result<void> Restore::handle_conflicts(changes::TaskRun& run) {
    TRY_ASSIGN(result_.conflicts,
               find_conflicts(context_, *master_, *file_, result_.replayed.existing_places, prefix_of_all_keys()));
    if (result_.conflicts->count == 0) return {};
    if (copies_conflicts()) return copy_conflicts(run);
    if (mode_ == RestoreMode::prefixed)
        run.add_error(conflict_error(*result_.conflicts));
    else
        run.add_warning(conflict_error(*result_.conflicts));
    return {};
}

Result<void> Restore::copy_conflicts(changes::TaskRun& run) {
    ReplayTask task = replay_task(run);
    task.prefix = options_.selection.prefix;
    task.only = &result_.conflicts->places;
    Replayed copies;
    run.mark_changed();
    const Result<void> sent = replay(context_, task, copies);
    result_.copied = copies.keys();
    if (target_->stages) remove_temporary_keys(run);
    observe_losses();
    TRY(sent);
    report_refusals(copies, run);
    TRY_ASSIGN(const KeyConflicts taken,
               find_conflicts(context_, *master_, *file_, copies.existing_places, task.prefix));
    if (taken.count > 0) run.add_error(conflict_error(taken));
    return {};
}

// The hint restores only these keys. With --only-missing, it would also bring back those that were consumed since.
Error Restore::conflict_error(const KeyConflicts& conflicts) const {
    const KeySelection selection = selection_of_conflicts(conflicts);
    const std::string keys = counted(static_cast<int64_t>(conflicts.count), "key");
    const char* which = selection.patterns.size() < conflicts.count ? "the largest" : "them";
    Error error{ErrorCode::conflict, fmt::format("the backup's value of {} was not restored", keys),
                "live keys of the same names are never overwritten",
                fmt::format("to restore {} beside the live keys: {}", which, with_options(command_for(selection))),
                "KEYS_DIFFER"};
    if (conflicts.prefix.empty()) return error;
    error.cause = fmt::format("their names with the prefix {} are already in use", printable(conflicts.prefix));
    error.reason = prefix_in_use;
    return error;
}

void Restore::report_refusals(const Replayed& replayed, changes::TaskRun& run) const {
    if (replayed.refused == 0) return;
    run.add_error({ErrorCode::server,
                   fmt::format("{} rejected {} keys or libraries of the backup", master_->name, replayed.refused),
                   replayed.refusals.front(), "", reasons::refused_keys});
}

void Restore::observe_losses() {
    const interrupt::Patience until_second_signal(2);
    const Result<Holding> now = std::move(ask_holdings(context_, {master_}).front());
    if (now && now->view.run_id == target_->run_id) {
        evictions_.update(now->info);
        const auto is_emptied = [&](uint64_t database) { return !now->info.contains(fmt::format("db{}", database)); };
        if (!recorded_in_.empty() && std::ranges::all_of(recorded_in_, is_emptied)) has_lost_record_ = true;
    }
    result_.replayed.evicted = evicted_before_resume_ + evictions_.evicted();
}

// Clients delete keys and consume queues, so a low key count is an error only with evidence of another cause.
void Restore::judge_losses(changes::TaskRun& run) {
    const int64_t evicted = result_.replayed.evicted;
    if (evictions_.evicted() > 0 && !accepts_evictions()) run.add_error(eviction_error(master_->name, evicted));
    if (result_.compared->missing == 0) return;
    Error error{ErrorCode::conflict,
                fmt::format("{} has {} fewer keys than were restored", master_->name, result_.compared->missing),
                "it has acknowledged every key, so clients have deleted some since", "", reasons::keys_missing};
    if (evicted == 0 && !has_lost_record_) {
        run.add_warning(std::move(error));
        return;
    }
    error.message = fmt::format("{} does not have all restored keys", master_->name);
    error.cause = evicted > 0 ? "it evicted " + counted(evicted, "key") : "it was flushed during the restore";
    error.hint = hint_for_missing_keys();
    run.add_error(std::move(error));
}

std::string Restore::hint_for_missing_keys() const {
    Hint preview = command_for(options_.selection).with("--dry-run");
    if (mode_ != RestoreMode::prefixed) preview = preview.with("--only-missing");
    return "to see what is missing, including keys that clients have consumed: " + with_options(preview);
}

// Evictions are reported however the restore has ended.
void Restore::describe_evictions(changes::Report& report) const {
    if (result_.replayed.evicted == 0) return;
    Error evictions = eviction_error(master_->name, result_.replayed.evicted);
    if (result_.compared) {
        evictions.message += ", and restored keys may be among them";
        evictions.hint += "\n" + hint_for_missing_keys();
    }
    if (!result_.safety_backup.empty()) {
        const Hint preview("restore rdb", storage::absolute(result_.safety_backup), "--only-missing", "--dry-run");
        evictions.hint += "\nonce this restore is complete or abandoned, the safety backup has the earlier keys: " +
                          with_options(preview);
    }
    const auto error = std::ranges::find(report.errors, keys_evicted, &Error::reason);
    if (error == report.errors.end()) {
        report.warnings.push_back(std::move(evictions));
        return;
    }
    error->message = evictions.message;
    error->hint = evictions.hint;
    if (!result_.compared) error->hint += "\nfirst continue, with --override memory if evictions are acceptable:";
}

}  // namespace redisctl
