// A restore, whatever the backup comes from: checks, plan, consent, safety backup, keys, comparison and result. Each
// command of the group `restore` that writes keys says where its file is, and shares all the rest.
#pragma once

#include "backup_store/find.h"
#include "base/result.h"
#include "observe/roles.h"
#include "restore/checks.h"
#include "restore/journal.h"
#include "restore/result.h"
#include "runner/change.h"
#include "runner/memory_watch.h"
#include "runner/observer.h"
#include "storage/file.h"

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl {

struct RestoreOptions {
    std::string command;  // as plan, result and history name it: "restore rdb"
    std::vector<std::string> overrides;
    // dir: for the safety backup; empty: the file's directory. A caller whose file is temporary must set it.
    std::string dir, wait, passphrase_file;
    std::string server;  // the program that loads what redisctl cannot; empty: one from PATH
    bool merge = false, replace_all = false, resume = false, no_safety_backup = false;
    // For a file that is regenerated on each run, with a different key order: the arguments of `command` that
    // regenerate it. Such a restore has no position to resume from, and starts over. Empty: the file is permanent.
    std::vector<std::string> words = {};
    bool only_missing = false;
    KeySelection selection = {};

    RestoreMode mode() const;
};

// The target of a restore: an instance with exactly one master, and not a Redis Cluster. Valid for the whole restore.
struct RestorePlace {
    const Observation& seen;
    const InstanceState& state;
    const fleet::Node& master;
};

// Called once before confirmation, also in a dry run, because the checks need the file's content. It must therefore
// change none of the user's data. The file must exist until restore_backup() returns; the caller cleans up. A `refused`
// error becomes a refused result (exit 6); other errors are passed on.
using FetchBackup = std::function<Result<backup::Named>(const RestorePlace& place)>;

// Validates the flags alone, so that a caller can fail early. Errors: usage.
Result<void> check_restore_options(const RestoreOptions& options);

// One run of a backup may have saved several instances under one id, and each instance has a latest one.
// Errors: not_found, with the files; those of the storage.
Result<backup::Named> backup_of(const Context& context, const InstanceState& state,
                                const std::vector<backup::Named>& named);

// One restore of keys. A caller whose file is fetched by tasks of its own uses it instead of restore_backup().
class Restore {
  public:
    // The options have passed check_restore_options(). All must outlive it.
    Restore(Context& context, const RestoreOptions& options, changes::ChangeObserver& observer);

    // See restore_backup().
    Result<changes::Ended> run(const FetchBackup& fetch);

    changes::Change& change() { return change_; }
    // Errors: refused, without one master.
    Result<RestorePlace> find_master(const Observation& seen);
    // Reads the file, and asks the master what it can take. Errors: those of the file and of the master.
    Result<void> load(const backup::Named& source);
    bool is_loaded() const { return target_.has_value(); }
    // After load(). Errors: usage, for an override.
    Result<std::vector<changes::Check>> checks() const;

    changes::Plan plan() const;
    changes::Proposal proposal();
    // `has_keys`: the master's, which the safety backup saves to `folder` unless --dir names another one.
    std::vector<changes::Task> tasks(bool has_keys, const std::string& folder);

  private:
    // With --resume. Errors: refused, if there is nothing to continue.
    Result<void> find_stopped_one();
    // Asks the master about the keys that it already has, and how it can take large ones.
    Result<void> examine_keys();
    Result<void> examine_existing_keys();
    std::string prefix_of_all_keys() const;
    bool copies_conflicts() const;
    bool accepts_evictions() const;
    Hint command_for(const KeySelection& selection) const;
    bool is_resumable() const;
    void set_lines();
    Hint with_options(Hint restore) const;
    std::string going_on_text() const;
    std::string undo_command(const std::string& safety_backup) const;
    void describe(changes::OperationResult& operation);

    // The tasks, in restore/tasks.cpp.
    std::vector<std::string> replay_lines() const;
    Result<void> begin(changes::TaskRun& run);
    std::optional<RestoreRecord> record() const;
    void store_record(changes::TaskRun& run);
    void remove_record(changes::TaskRun& run);
    void remove_temporary_keys(changes::TaskRun& run);
    Result<void> save_current_data(changes::TaskRun& run);
    Result<void> delete_keys(changes::TaskRun& run);
    Result<void> delete_keys_one_by_one(changes::TaskRun& run);
    Result<void> send_keys(changes::TaskRun& run);
    ReplayTask replay_task(changes::TaskRun& run);
    Result<void> start_watching_memory();
    Result<void> compare(changes::TaskRun& run);

    // The verdicts on what was written, in restore/outcome.cpp.
    Result<void> handle_conflicts(changes::TaskRun& run);
    Result<void> copy_conflicts(changes::TaskRun& run);
    Error conflict_error(const KeyConflicts& conflicts) const;
    void report_refusals(const Replayed& replayed, changes::TaskRun& run) const;
    void observe_losses();
    void judge_losses(changes::TaskRun& run);
    std::string hint_for_missing_keys() const;
    void describe_evictions(changes::Report& report) const;

    Context& context_;
    const RestoreOptions& options_;
    changes::Change change_;
    RestoreMode mode_;
    const Observation* seen_ = nullptr;
    const fleet::Node* master_ = nullptr;
    // For a snapshot, these are known only after the tasks that fetch it have run.
    std::optional<RestoreFile> file_;
    std::optional<RestoreTarget> target_;
    std::optional<StoppedRestore> stopped_;  // the restore that this one continues
    std::optional<uint64_t> resumed_at_;     // the place in the file; nullopt: it begins at its first step
    std::string continue_command_, again_;   // hints: continue this restore; send the whole file again
    std::string resume_file_;                // of resume_file.h; empty: there is none
    std::string safety_dir_;                 // empty: no safety backup is made
    storage::Encoding safety_encoding_;
    std::set<uint64_t> recorded_in_;  // databases with a restore record
    bool has_begun_ = false, has_emptied_ = false;
    std::optional<changes::MemoryWatch> memory_;
    EvictionWatch evictions_;
    int64_t evicted_before_resume_ = 0;
    bool has_lost_record_ = false;  // so the master was probably flushed
    RestoreResult result_;
    std::vector<Error> warnings_;  // how the restored data may differ from what was asked for
};

// Errors, all before planning: usage; those of the observation; those of `fetch`; those of the file; those of the
// connection to the master.
Result<changes::Ended> restore_backup(Context& context, const RestoreOptions& options,
                                      changes::ChangeObserver& observer, const FetchBackup& fetch);

}  // namespace redisctl
