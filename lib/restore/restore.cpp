#include "restore/restore.h"

#include "base/reasons.h"
#include "base/shell_words.h"
#include "base/text.h"
#include "changes/plan/journal.h"
#include "restore/journal.h"
#include "topology/system.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <filesystem>
#include <utility>

namespace redisctl {

namespace {

std::string absolute_path(const std::string& path) {
    std::error_code failed;
    const std::filesystem::path found = std::filesystem::absolute(path, failed);
    return failed ? path : found.lexically_normal().string();
}

}  // namespace

Restore::Restore(Context& context, const RestoreOptions& options, changes::ChangeObserver& observer)
    : context_(context), options_(options), change_(context, options.command, observer) {
    if (!options.wait.empty()) job_.patience = parse_duration(options.wait).value_or(job_.patience);
    job_.mode = options.merge         ? RestoreMode::merge
                : options.replace_all ? RestoreMode::replace_all
                                      : RestoreMode::into_empty;
}

Result<RestorePlace> Restore::find_master(const Look& seen) {
    const topology::Picture& picture = seen.pictures.front();
    const fleet::Instance& instance = seen.found.inventory.instances.front();
    change_.examined(instance, picture);
    if (picture.traits().is_cluster())
        return fail(Error{ErrorCode::refused, fmt::format("{} is a Redis Cluster", picture.full_name()),
                          "each master has a part of the keys and accepts no others", "redis-cli --cluster import",
                          "CLUSTER_MODE"});
    const auto node = std::ranges::find(instance.nodes, picture.master, &fleet::Node::name);
    if (picture.master.empty() || node == instance.nodes.end())
        return fail(Error{ErrorCode::refused, fmt::format("the master of {} is unknown", picture.full_name()),
                          "a restore writes to the master, which sends the data to its replicas",
                          topology::way_to_one_master(picture.system), "NO_MASTER"});
    job_.seen = &seen;
    job_.master = &*node;
    change_.result().to = picture.master;
    return RestorePlace{seen, instance, picture, *node};
}

Result<void> Restore::load(const backup::Named& source) {
    context_.messages().progress(fmt::format("reading {}", printable(source.path)));
    TRY_ASSIGN(job_.file, read_restore_file(source));
    TRY_ASSIGN(job_.target, ask_restore_target(context_, *job_.master, *job_.file));
    result_.file = &*job_.file;
    result_.target = &*job_.target;
    set_lines();
    return {};
}

Result<std::vector<changes::Check>> Restore::checks() const {
    return restore_checks(*job_.file, *job_.target, job_.seen->pictures.front(), job_.mode, job_.going_on,
                          options_.overrides);
}

// They work from any directory.
void Restore::set_lines() {
    const bool file_stays = options_.words.empty();
    const Hint restore =
        file_stays ? Hint(options_.command, absolute_path(job_.file->path)) : Hint(options_.command, options_.words);
    const bool empties = job_.mode == RestoreMode::replace_all;
    job_.continue_command = with_options(restore.with(file_stays ? "--resume" : empties ? "--replace-all" : "--merge"));
    job_.again = with_options(restore.with("--merge"));
    job_.undone_by = [this](const std::string& path) {
        return with_options(Hint("restore rdb", absolute_path(path), "--replace-all")).text();
    };
}

Hint Restore::with_options(Hint restore) const {
    const Globals& globals = context_.globals();
    if (!options_.dir.empty()) restore = restore.with("--dir", absolute_path(options_.dir));
    for (const std::string& check : options_.overrides) restore = restore.with("--override", check);
    if (options_.no_safety_backup) restore = restore.with("--no-safety-backup");
    if (!options_.wait.empty()) restore = restore.with("--wait", options_.wait);
    if (!globals.change.confirm.empty()) restore = restore.with("--confirm", globals.change.confirm);
    // The typed flags include more than the target that a Hint adds, such as --timeout.
    return restore.with(globals.typed);
}

// The master is asked for its state again; the journal knows what was intended, and how far it came.
Result<void> Restore::find_stopped_one() {
    RestoreTarget& target = *job_.target;
    Result<StoppedRestore> found =
        find_stopped(context_.environment(), context_.kube_context(), job_.seen->pictures.front(), *job_.file, target);
    if (!found && found.error().hint.empty()) found.error().hint = job_.again;
    TRY_ASSIGN(job_.stopped, std::move(found));
    const StoppedRestore& stopped = *job_.stopped;
    change_.resume(stopped.recorded);
    job_.mode = stopped.mode;
    if (!stopped.has_begun()) return {};
    const bool same = stopped.goes_on_in(target);
    if (same) {
        result_.replayed = stopped.replayed;
        // Counted since its first key, so that what expired in between is not missed.
        target.expired_keys = stopped.expired_keys;
        target.evicted_keys = stopped.evicted_keys;
    }
    result_.safety_backup = stopped.safety_backup;
    result_.resumed = {result_.replayed.place, same};
    job_.going_on = GoingOn{result_.replayed.place};
    return {};
}

std::string Restore::going_on_text() const {
    if (result_.resumed->same_master)
        return fmt::format("it continues after {} of {} keys and libraries, which are not sent again",
                           job_.going_on->behind, places_in(*job_.file));
    return fmt::format(
        "{} received the first keys, but is not the master any more. The restore starts again with the first key, "
        "without deleting anything and without a new safety backup; newer values of these keys are overwritten",
        job_.stopped->master);
}

changes::Plan Restore::plan() const {
    changes::Plan plan = change_.empty_plan();
    plan.to = std::exchange(plan.master, {});
    std::erase(plan.others, plan.to);
    plan.notes.emplace_back("No failover and no restart is needed.");
    if (job_.going_on)
        plan.notes.push_back(
            fmt::format("operation {} of {}: {}", change_.id(), job_.stopped->master, going_on_text()));
    if (job_.mode != RestoreMode::into_empty || job_.going_on)
        plan.notes.emplace_back(
            "Clients can still write during the restore; a key from the backup overwrites their change.");
    return plan;
}

changes::Proposal Restore::proposal() {
    if (!job_.file) set_lines();
    const std::string warning = job_.going_on                           ? going_on_text() + ". "
                                : job_.mode == RestoreMode::replace_all ? "All current keys will be DELETED. "
                                : job_.mode == RestoreMode::merge       ? "Keys that the backup has will be replaced. "
                                                                        : "The keys will be written to it. ";
    return {.what = "the restore",
            .consent = {warning},
            .continue_with = job_.continue_command,
            .describe = [this](changes::OperationResult& operation) { describe(operation); }};
}

std::vector<changes::Task> Restore::tasks(bool has_keys, const std::string& folder) {
    if (has_keys && !options_.no_safety_backup) job_.safety_dir = options_.dir.empty() ? folder : options_.dir;
    return restore_tasks(context_, job_, result_);
}

void Restore::describe(changes::OperationResult& operation) {
    if (!job_.target) return;
    const auto failed = std::ranges::find_if(operation.report.errors, [&](const Error& error) {
        return error.reason != reasons::refused_keys && operation.new_findings.empty();
    });
    if (failed != operation.report.errors.end() && (operation.report.changed || job_.going_on) &&
        !operation.journal.empty()) {
        // Keys that are missing although all were sent do not come by continuing.
        const bool all_sent =
            result_.replayed.place == places_in(*job_.file) && failed->reason == reasons::keys_missing;
        failed->hint += (failed->hint.empty() ? "" : "\n") + (all_sent ? job_.again : job_.continue_command);
        if (!all_sent) result_.continue_command = job_.continue_command;
    }
    describe_restore(result_, operation);
}

Result<void> check_restore_options(const RestoreOptions& options) {
    if (options.merge && options.replace_all)
        return fail(ErrorCode::usage, "--merge and --replace-all cannot be used together");
    if (options.resume && (options.merge || options.replace_all))
        return fail(ErrorCode::usage, "--resume cannot be used with --merge or --replace-all",
                    "it continues with the mode of the interrupted restore");
    if (!options.wait.empty()) TRY(parse_duration(options.wait));
    return {};
}

Result<backup::Named> backup_of(const topology::Picture& picture, const std::vector<backup::Named>& named) {
    if (named.size() == 1) return named.front();
    std::vector<backup::Named> fit;
    for (const backup::Named& one : named)
        if (one.manifest && one.manifest->instance == picture.name && one.manifest->ns == picture.ns)
            fit.push_back(one);
    if (fit.size() == 1) return fit.front();
    std::string files;
    for (const backup::Named& one : named) files += (files.empty() ? "" : ", ") + one.path;
    return fail(ErrorCode::not_found,
                fmt::format("{} of {} backups are from {}", fit.size(), named.size(), picture.full_name()),
                "the files are: " + files, "name the file");
}

Result<changes::Ended> restore_backup(Context& context, const RestoreOptions& options,
                                      changes::ChangeObserver& observer, const FetchBackup& fetch) {
    TRY(check_restore_options(options));
    Restore restore(context, options, observer);
    TRY_ASSIGN(const Look seen, look_at_one(context, "a change needs exactly one"));
    Result<void> ready = restore.find_master(seen).and_then(fetch).and_then(std::bind_front(&Restore::load, &restore));
    if (ready && options.resume) ready = restore.find_stopped_one();
    if (!ready && ready.error().code == ErrorCode::refused) return restore.change().refuse(ready.error());
    TRY(ready);
    const RestoreFile& file = *restore.job().file;
    const RestoreTarget& target = *restore.job().target;
    changes::Plan plan = restore.plan();
    TRY_ASSIGN(plan.checks, restore.checks());
    changes::Proposal proposal = restore.proposal();
    proposal.about = fmt::format("{} -> {} ({})", printable(file.path), plan.to, target.version);
    proposal.baseline = {
        {"file", file.path}, {"functions", file.facts.functions}, {"databases", keys_before(file, target)}};
    const std::vector<changes::Task> tasks =
        restore.tasks(sum_of(target.keys) > 0, backup::Named{file.path, file.manifest}.folder());
    return restore.change().run(std::move(plan), proposal, tasks);
}

}  // namespace redisctl
