#include "restore/restore.h"

#include "backup_store/identity.h"
#include "backup_store/scan_warnings.h"
#include "base/reasons.h"
#include "base/text.h"
#include "model/system.h"
#include "observe/observe.h"
#include "restore/conflict_report.h"
#include "restore/journal.h"
#include "restore/overlap.h"
#include "restore/resume_file.h"
#include "restore/safety_backup.h"
#include "restore/staged_key.h"
#include "restore/stall_limits.h"
#include "session/identity.h"
#include "storage/storage.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <functional>
#include <utility>

namespace redisctl {

namespace {

bool has_recorded_writes(const backup::Named& source) {
    if (!source.manifest || !source.manifest->aof) return false;
    return source.manifest->aof->commands > 1;  // the first one is a SELECT
}

Error base_only_warning(const backup::Manifest& manifest, const Hint& restore_aof) {
    const std::string message =
        fmt::format("only the base RDB of backup {} is restored, without the writes from {} to {}", manifest.id,
                    manifest.time, manifest.aof->time);
    return {ErrorCode::conflict, message, {}, "to include them: " + restore_aof, "BASE_ONLY"};
}

// Only for a dry run: a real run names the keys that it has actually skipped.
void add_conflict_notes(const KeyConflicts& conflicts, const KeySelection& selection, changes::Plan& plan) {
    for (std::string& line : conflict_lines(conflicts)) plan.notes.push_back(std::move(line));
    if (conflicts.count == 0 || !selection.prefix.empty()) return;
    plan.checks.push_back(
        {.name = "conflicts",
         .verdict = changes::Verdict::warn,
         .value = fmt::format("the backup's value of {} is not restored",
                              counted(static_cast<int64_t>(conflicts.count), "existing key")),
         .limit = "skipped keys equal the backup",
         .hint = "to restore them beside the live keys: " + Hint::again("--prefix", suggested_prefix)});
}

}  // namespace

RestoreMode RestoreOptions::mode() const {
    if (only_missing) return RestoreMode::only_missing;
    if (!selection.prefix.empty()) return RestoreMode::prefixed;
    if (merge) return RestoreMode::merge;
    return replace_all ? RestoreMode::replace_all : RestoreMode::into_empty;
}

Restore::Restore(Context& context, const RestoreOptions& options, changes::ChangeObserver& observer)
    : context_(context), options_(options), change_(context, options.command, observer), mode_(options.mode()) {}

Result<changes::Ended> Restore::run(const FetchBackup& fetch) {
    TRY_ASSIGN(const Observation seen, observe::observe(context_, {observe::Depth::members, observe::Scope::one}));
    Result<void> ready = find_master(seen).and_then(fetch).and_then(std::bind_front(&Restore::load, this));
    if (!ready && ready.error().code == ErrorCode::refused) return change_.refuse(ready.error());
    TRY(ready);
    changes::Plan planned = plan();
    TRY_ASSIGN(planned.checks, checks());
    for (const Error& warning : warnings_) planned.notes.push_back(warning.message);
    // The decrypted data of an encrypted recording must not outlive this process.
    const bool is_from_plain_aof = options_.command == "restore aof" && !safety_encoding_.passphrase;
    if (is_from_plain_aof && !file_->dumped && !change_.is_dry_run()) {
        resume_file_ = keep_resume_file(file_->path, change_.id());
        set_lines();
    }
    changes::Proposal proposed = proposal();
    proposed.about = fmt::format("{} -> {} ({})", printable(result_.source), planned.to, target_->version);
    proposed.baseline = {
        {"file", file_->path}, {"functions", file_->facts.functions}, {"databases", keys_before(*file_, *target_)}};
    if (target_->conflicts) proposed.baseline["conflicts"] = conflicts_json(*target_->conflicts);
    if (target_->conflicts && change_.is_dry_run())
        add_conflict_notes(*target_->conflicts, options_.selection, planned);
    const bool has_data = sum_of(target_->keys) > 0 || (target_->functions && !target_->functions->empty());
    const std::string folder = backup::Named{file_->path, file_->manifest}.folder();
    const std::vector<changes::Task> steps = tasks(has_data, folder);
    if (!safety_dir_.empty() && !resumed_at_) planned.checks.push_back(check_safety_directory(context_, safety_dir_));
    Result<changes::Ended> ended = change_.run(std::move(planned), proposed, steps);
    if (result_.continue_command.empty()) remove_resume_file(resume_file_, change_.id());
    const bool is_done = ended && *ended && (*ended)->report.outcome == changes::Outcome::done;
    // The hint for the skipped keys names the same file.
    const bool has_conflicts_left = result_.conflicts && result_.conflicts->count > 0 && !copies_conflicts();
    if (is_done && !has_conflicts_left) remove_resume_file(file_->path, change_.id());
    return ended;
}

Result<RestorePlace> Restore::find_master(const Observation& seen) {
    const InstanceState& state = seen.state();
    change_.examined(state);
    if (state.traits().is_cluster())
        return fail(Error{ErrorCode::refused, fmt::format("{} is a Redis Cluster", state.full_name()),
                          "each master accepts only the keys of its own slots", "redis-cli --cluster import",
                          "CLUSTER_MODE"});
    if (const std::optional<Error> unread = no_node_read(state)) return fail(*unread);
    const auto node = std::ranges::find(state.nodes, state.masters.agreed, &fleet::Node::name);
    if (state.masters.agreed.empty() || node == state.nodes.end())
        return fail(Error{ErrorCode::refused, fmt::format("the master of {} is unknown", state.full_name()),
                          "a restore writes to the master, which sends the data to its replicas",
                          model::way_to_one_master(state.system), "NO_MASTER"});
    seen_ = &seen;
    master_ = &*node;
    change_.result().to = state.masters.agreed;
    return RestorePlace{seen, state, *node};
}

Result<void> Restore::load(const backup::Named& source) {
    context_.messages().progress(fmt::format("reading {}", printable(source.path)));
    TRY_ASSIGN(file_, read_restore_file(context_, source, options_.server, options_.selection));
    TRY_ASSIGN(target_, ask_restore_target(context_, *master_, *file_));
    const InstanceState& state = seen_->state();
    const backup::Manifest ours = backup::manifest_for(context_, state);
    if (source.manifest) {
        const bool has_our_name = source.manifest->full_name() == ours.full_name();
        const bool is_ours = backup::compare_origin(*source.manifest, ours) != backup::Origin::other ||
                             backup::is_of_earlier_installation(*source.manifest, context_, state);
        file_->is_of_namesake = has_our_name && !is_ours;
        file_->is_of_alias = !has_our_name && is_ours;
    }
    result_.source = source.loaded ? source.loaded->path : source.path;
    if (source.manifest) result_.time = source.manifest->time;
    if (source.loaded) {
        result_.time = source.loaded->time;
        warnings_ = source.loaded->warnings;
        if (const uint64_t expired = file_->total().expired; expired > 0)
            warnings_.push_back({ErrorCode::conflict,
                                 fmt::format("keys whose expiry time has passed by now are not restored: {}", expired),
                                 "", "", "KEYS_EXPIRED"});
    } else if (has_recorded_writes(source)) {
        const std::string manifest = storage::join(source.folder(), backup::manifest_name(*source.manifest));
        Hint::Words mode{options_.selection.is_partial() ? "--merge" : "--replace-all"};
        if (mode_ == RestoreMode::only_missing) mode = {"--only-missing"};
        if (mode_ == RestoreMode::prefixed) mode.clear();
        const Hint restore_aof =
            with_options(Hint("restore aof", storage::absolute(manifest), mode, options_.selection.flags()));
        warnings_.push_back(base_only_warning(*source.manifest, restore_aof));
    }
    for (Error& warning : backup::scan_warnings(file_->scan, "the backup")) warnings_.push_back(std::move(warning));
    // The safety backup must not be stored unencrypted next to an encrypted backup.
    if (source.passphrase->has_key()) safety_encoding_ = {true, source.passphrase};
    result_.file = &*file_;
    result_.target = &*target_;
    set_lines();
    if (options_.resume) TRY(find_stopped_one());
    return examine_keys();
}

Result<void> Restore::examine_keys() {
    RestoreTarget& target = *target_;
    memory_ = changes::MemoryWatch::of_instance(context_, seen_->state(), master_->name);
    // Otherwise each attempt could take another half of the application's room.
    if (resumed_at_)
        for (changes::NodeMemory& node : memory_->budget().nodes) node.initial.reset();
    target.memory = memory_->budget();
    if (target.select_said || target.restore_said) return {};  // a check refuses the restore
    const bool overwrites = mode_ == RestoreMode::merge || resumed_at_;
    const bool may_have_large_key = !target.used_memory || stall_of_freeing(*target.used_memory) > harmless_stall;
    if (keeps_live_keys(mode_)) {
        TRY(examine_existing_keys());
    } else if (!target.keys.empty() && overwrites && (may_have_large_key || target.memory.is_limited())) {
        TRY_ASSIGN(target.overlap, find_replaced_keys(context_, *master_, *file_));
    }
    const bool replaces_large_key = !target.overlap.replaced.empty();
    if (!file_->large.empty() || replaces_large_key)
        target.liveness_limit = read_liveness_stall_limit(context_, seen_->state(), *master_);
    bool blesses = false;
    if (file_->types.blessed.count > 0) {
        TRY_ASSIGN(target.why_no_blessing, why_no_blessing(context_, *master_));
        blesses = target.why_no_blessing.empty();
    }
    const auto can_split = [](const auto& large) { return large.second.cost.piece.has_value(); };
    if (std::ranges::none_of(file_->large, can_split) && !replaces_large_key && !blesses) return {};
    TRY_ASSIGN(target.why_no_staging, why_no_staging(context_, *master_, *file_));
    target.stages = target.why_no_staging.empty();
    if (blesses) target.why_no_blessing = target.why_no_staging;
    return {};
}

Result<void> Restore::examine_existing_keys() {
    RestoreTarget& target = *target_;
    const std::string prefix = prefix_of_all_keys();
    if (!target.keys.empty()) {
        TRY_ASSIGN(target.overlap, find_existing_keys(context_, *master_, *file_, prefix));
    }
    const bool affects_memory_check = copies_conflicts() && target.memory.is_limited();
    if (!change_.is_dry_run() && !affects_memory_check) return {};
    TRY_ASSIGN(target.conflicts, find_conflicts(context_, *master_, *file_, target.overlap.existing_places, prefix));
    return {};
}

std::string Restore::prefix_of_all_keys() const {
    return mode_ == RestoreMode::prefixed ? options_.selection.prefix : "";
}

bool Restore::copies_conflicts() const {
    return mode_ == RestoreMode::only_missing && !options_.selection.prefix.empty();
}

bool Restore::accepts_evictions() const {
    return std::ranges::count(options_.overrides, "memory") > 0;
}

Result<std::vector<changes::Check>> Restore::checks() const {
    return restore_checks(*file_, *target_, seen_->state(), mode_, resumed_at_, options_.overrides);
}

// It must work from any directory.
Hint Restore::command_for(const KeySelection& selection) const {
    if (options_.words.empty()) return Hint(options_.command, storage::absolute(file_->path), selection.flags());
    return Hint(options_.command, options_.words, selection.flags());
}

bool Restore::is_resumable() const {
    return !resume_file_.empty() || (options_.words.empty() && !file_->dumped);
}

void Restore::set_lines() {
    const Hint restore = resume_file_.empty() ? command_for(options_.selection)
                                              : Hint("restore rdb", resume_file_, options_.selection.flags());
    // The confirmation covers the rest of this restore, but not the command that undoes it.
    const std::string& confirmed = context_.globals().change.confirm;
    const auto continuing = [&](const Hint& hint) {
        return with_options(confirmed.empty() ? hint : hint.with("--confirm", confirmed));
    };
    const bool keeps_keys = keeps_live_keys(mode_);
    Hint again = restore;
    if (mode_ != RestoreMode::prefixed) again = restore.with(keeps_keys ? "--only-missing" : "--merge");
    again_ = continuing(again);
    if (is_resumable())
        continue_command_ = continuing((keeps_keys ? again : restore).with("--resume"));
    else if (mode_ == RestoreMode::replace_all)
        continue_command_ = continuing(restore.with("--replace-all"));
    else
        continue_command_ = again_;
}

std::string Restore::undo_command(const std::string& safety_backup) const {
    return with_options(Hint("restore rdb", storage::absolute(safety_backup), "--replace-all"));
}

Hint Restore::with_options(Hint restore) const {
    const Globals& globals = context_.globals();
    if (!options_.dir.empty()) restore = restore.with("--dir", storage::absolute(options_.dir));
    for (const std::string& check : options_.overrides) restore = restore.with("--override", check);
    if (options_.no_safety_backup) restore = restore.with("--no-safety-backup");
    if (!options_.passphrase_file.empty())
        restore = restore.with("--passphrase-file", storage::absolute(options_.passphrase_file));
    if (!options_.server.empty()) restore = restore.with("--server", options_.server);
    if (!options_.wait.empty()) restore = restore.with("--wait", options_.wait);
    // The typed flags include more than the target that a Hint adds, such as --timeout.
    return restore.with(globals.typed);
}

// The master is asked for its state again; the journal knows what was intended, and how far it came.
Result<void> Restore::find_stopped_one() {
    if (file_->dumped)
        return fail(Error{ErrorCode::refused, "a restore through a local server cannot be resumed",
                          "the server returns the keys in a different order each time", again_, "NOTHING_TO_RESUME"});
    RestoreTarget& target = *target_;
    const changes::SystemId system = identify(context_, seen_->state());
    Result<StoppedRestore> found = find_stopped(context_.environment(), system, seen_->state(), *file_, target);
    if (!found && found.error().hint.empty()) found.error().hint = again_;
    TRY_ASSIGN(stopped_, std::move(found));
    const StoppedRestore& stopped = *stopped_;
    const bool would_overwrite = options_.only_missing && stopped.mode != RestoreMode::only_missing;
    if (would_overwrite || stopped.selection != options_.selection.id())
        return fail(Error{ErrorCode::refused, "the interrupted restore was for other keys",
                          "it differs in --pattern, --db, --prefix or --only-missing",
                          stopped.recorded.continue_command, "NOTHING_TO_RESUME"});
    change_.resume(stopped.recorded);
    mode_ = stopped.mode;
    set_lines();
    if (!stopped.has_begun()) return {};
    const bool same = stopped.goes_on_in(target);
    if (same) {
        result_.replayed = stopped.replayed;
        // Use the counters from before the first attempt, so that keys that expired since then are accounted for.
        target.expired_keys = stopped.expired_keys;
        evicted_before_resume_ = stopped.replayed.evicted;
        has_lost_record_ = !target.record && target.spare_database && stopped.replayed.place < places_in(*file_);
    }
    result_.safety_backup = stopped.safety_backup;
    result_.resumed = {result_.replayed.place, same};
    resumed_at_ = result_.replayed.place;
    return {};
}

std::string Restore::going_on_text() const {
    if (result_.resumed->same_master)
        return fmt::format("the restore resumes after the first {} of {} keys and libraries; these are not sent again",
                           *resumed_at_, places_in(*file_));
    const char* newer_values = keeps_live_keys(mode_) ? "kept" : "overwritten";
    return fmt::format(
        "{} received some of the keys, but is no longer the master. The restore starts again from the first key, "
        "without deleting anything and without a new safety backup; newer values of these keys are {}",
        stopped_->master, newer_values);
}

changes::Plan Restore::plan() const {
    changes::Plan plan = change_.empty_plan();
    plan.to = std::exchange(plan.master, {});
    std::erase(plan.others, plan.to);
    plan.notes.emplace_back("No failover or restart is needed.");
    if (resumed_at_)
        plan.notes.push_back(fmt::format("operation {} on {}: {}", change_.id(), stopped_->master, going_on_text()));
    if (keeps_live_keys(mode_))
        plan.notes.emplace_back("Clients can still write during the restore. No existing key is overwritten.");
    else if (mode_ != RestoreMode::into_empty || resumed_at_)
        plan.notes.emplace_back(
            "Clients can still write during the restore, but restored keys overwrite their changes.");
    return plan;
}

changes::Proposal Restore::proposal() {
    if (!file_) set_lines();
    std::string warning = "The keys from the backup will be written to the master. ";
    if (mode_ == RestoreMode::replace_all) warning = "All current keys will be DELETED. ";
    if (mode_ == RestoreMode::merge) warning = "Keys that are also in the backup will be overwritten. ";
    if (mode_ == RestoreMode::only_missing) warning = "The missing keys will be written to the master. ";
    if (mode_ == RestoreMode::prefixed) warning = "The keys will be written to the master under the prefix. ";
    if (resumed_at_) warning = going_on_text() + ". ";
    return {.what = "the restore",
            .consent = {warning},
            .continue_with = continue_command_,
            .describe = [this](changes::OperationResult& operation) { describe(operation); }};
}

void Restore::describe(changes::OperationResult& operation) {
    if (!target_) return;
    operation.report.warnings.insert(operation.report.warnings.begin(), warnings_.begin(), warnings_.end());
    describe_evictions(operation.report);
    const bool has_written_all =
        result_.begun && result_.replayed.place == places_in(*file_) && (!copies_conflicts() || result_.compared);
    // Resuming cannot repair these errors, and starting over would bring back what clients have consumed since.
    const auto can_continue = [&](const Error& error) {
        if (has_written_all && !is_resumable() && error.code == ErrorCode::interrupted) return false;
        const bool is_loss = error.reason == reasons::keys_missing || error.reason == keys_evicted;
        const bool is_final =
            error.reason == reasons::refused_keys || error.reason == prefix_in_use || (is_loss && result_.compared);
        return !is_final && operation.new_findings.empty();
    };
    const auto failed = std::ranges::find_if(operation.report.errors, can_continue);
    if (failed != operation.report.errors.end() && (operation.report.changed || resumed_at_) &&
        !operation.journal.empty()) {
        if (failed->reason == changes::memory_limit_reached) failed->hint += "\nonly then continue:";
        failed->hint += (failed->hint.empty() ? "" : "\n") + continue_command_;
        result_.continue_command = continue_command_;
    }
    const bool replaces_all = mode_ == RestoreMode::replace_all || mode_ == RestoreMode::into_empty;
    result_.is_complete_replacement = replaces_all && !options_.selection.is_partial() &&
                                      operation.report.errors.empty() && result_.replayed.evicted == 0;
    describe_restore(result_, operation);
}

Result<void> check_restore_options(const RestoreOptions& options) {
    if (options.merge && options.replace_all)
        return fail(ErrorCode::usage, "--merge and --replace-all cannot be used together");
    if (options.only_missing && (options.merge || options.replace_all))
        return fail(ErrorCode::usage, "--only-missing cannot be used with --merge or --replace-all", {},
                    restore_modes_hint(options.selection));
    if (!options.selection.prefix.empty() && (options.merge || options.replace_all))
        return fail(ErrorCode::usage, "--prefix cannot be used with --merge or --replace-all",
                    "it restores keys beside the live ones", "use it alone, or with --only-missing");
    if (options.replace_all && options.selection.is_partial())
        return fail(ErrorCode::usage, "--replace-all cannot be used with --pattern or --db",
                    "it would also delete the keys that are not selected", "use --only-missing or --merge instead");
    if (options.resume && (options.merge || options.replace_all))
        return fail(ErrorCode::usage, "--resume cannot be used with --merge or --replace-all",
                    "--resume continues in the mode of the interrupted restore");
    if (!options.wait.empty()) TRY(parse_duration(options.wait));
    return {};
}

namespace {

bool may_be_of(const backup::Named& one, const backup::Manifest& instance) {
    return !one.manifest || backup::compare_origin(*one.manifest, instance) != backup::Origin::other;
}

// The newest backup of a name may be that of another instance. Returns our newest one; else the newest of each other.
Result<std::vector<backup::Named>> newest_of_each_namesake(const backup::Named& latest, const backup::Manifest& ours) {
    const auto may_be_ours = [&](const backup::Named& one) { return may_be_of(one, ours); };
    TRY_ASSIGN(const std::vector<backup::Named> found, backup::latest_and_older(latest, may_be_ours));
    if (may_be_ours(found.back())) return std::vector{found.back()};
    std::vector<backup::Named> newest;
    for (const backup::Named& one : found) {
        const auto is_newer = [&](const backup::Named& other) { return may_be_of(other, *one.manifest); };
        if (std::ranges::none_of(newest, is_newer)) newest.push_back(one);
    }
    return newest;
}

}  // namespace

Result<backup::Named> backup_of(const Context& context, const InstanceState& state,
                                const std::vector<backup::Named>& named) {
    const backup::Manifest ours = backup::manifest_for(context, state);
    std::vector<backup::Named> fit;
    for (const backup::Named& one : named) {
        if (backup::is_named_after(one, ours)) {
            TRY_ASSIGN(const std::vector<backup::Named> newest, newest_of_each_namesake(one, ours));
            fit.insert(fit.end(), newest.begin(), newest.end());
        } else if (named.size() == 1 || (one.manifest && may_be_of(one, ours))) {
            fit.push_back(one);
        }
    }
    const auto may_be_ours = [&](const backup::Named& one) { return may_be_of(one, ours); };
    if (std::ranges::any_of(fit, may_be_ours)) {
        std::erase_if(fit, std::not_fn(may_be_ours));
        fit = {std::ranges::max(fit, {}, &backup::Named::id)};
    }
    if (fit.size() == 1) {
        TRY(fit.front().readable());
        return fit.front();
    }
    const std::vector<backup::Named>& candidates = fit.empty() ? named : fit;
    std::string files;
    for (const backup::Named& one : candidates) files += (files.empty() ? "" : ", ") + one.path;
    return fail(ErrorCode::not_found, fmt::format("0 of {} backups are from {}", candidates.size(), ours.full_name()),
                "the files are: " + files, "specify the file");
}

Result<changes::Ended> restore_backup(Context& context, const RestoreOptions& options,
                                      changes::ChangeObserver& observer, const FetchBackup& fetch) {
    TRY(check_restore_options(options));
    return Restore(context, options, observer).run(fetch);
}

}  // namespace redisctl
