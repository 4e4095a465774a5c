#include "restore/run.h"

#include "backup/backup_save.h"
#include "backup/backup_source.h"
#include "backup/manifest.h"
#include "base/reasons.h"
#include "base/text.h"
#include "changes/plan/journal.h"
#include "changes/runner/task_run.h"
#include "redis/reply_error.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>

namespace redisctl {

namespace {

constexpr Millis flushed_in{30'000}, between_notes{1'000};

class Restoring {
  public:
    Restoring(Context& context, const RestoreJob& job, RestoreResult& result)
        : context_(context), job_(job), result_(result) {}

    // Before the first step, whichever that is.
    Result<void> begin(changes::TaskRun& run) {
        if (std::exchange(has_begun_, true)) return {};
        journal_ = run.journal();
        const bool same_process = job_.going_on && job_.stopped->goes_on_in(*job_.target);
        if (journal_ != nullptr && !same_process)
            TRY(note_begin(*journal_, *job_.file, *job_.target, job_.mode, job_.master->name));
        return as_it_was();
    }

    // Between the look and the consent somebody may have thought for long.
    Result<void> as_it_was() {
        Result<Holding> now = std::move(ask_holdings(context_, {job_.master}).front());
        TRY(now);
        if (now->view.run_id != job_.target->run_id || now->view.role != redis::Role::master)
            return fail(Error{ErrorCode::refused, fmt::format("{} has changed", job_.master->name),
                              "it was restarted, or is not the master any more",
                              job_.going_on ? "" : "run the command again", "ROLE_CHANGED"});
        if (!job_.going_on && job_.mode == RestoreMode::into_empty && sum_of(now->keys) > 0)
            return fail(Error{ErrorCode::refused, fmt::format("{} is not empty any more", job_.master->name),
                              fmt::format("it has {} keys now", sum_of(now->keys)), "use --merge or --replace-all",
                              "NOT_EMPTY"});
        return {};
    }

    Result<void> save_what_is_there(changes::TaskRun&) {
        TRY_ASSIGN(const NodeNames all, NodeNames::among(job_.seen->found, {}));
        TRY_ASSIGN(const BackupSource source, choose_source(instance(), picture(), all, false, BackupFrom::best));
        SaveSettings settings;
        settings.dir = job_.safety_dir;
        settings.id = backup::new_id();
        TRY_ASSIGN(const Saved saved, save_rdb(context_, instance(), source, settings));
        result_.safety_backup = saved.path;
        return journal_ ? note_safety_backup(*journal_, saved.path, job_.undone_by(saved.path)) : Result<void>{};
    }

    Result<void> empty(changes::TaskRun& run) {
        fleet::Call call{job_.master, {{"FLUSHALL", "ASYNC"}}};
        if (job_.target->functions && !job_.target->functions->empty()) call.requests.push_back({"FUNCTION", "FLUSH"});
        const fleet::Outcome outcome =
            std::move(context_.fleet().exec(std::span(&call, 1), Deadline::after(flushed_in)).front());
        // It may have arrived.
        if (!outcome.replies) run.mark_changed();
        TRY(outcome.replies);
        for (size_t i = 0; i < outcome.replies->size(); i++) {
            const redis::Value& reply = (*outcome.replies)[i];
            if (reply.is_error()) return fail(redis::reply_error(reply, call.requests[i].front()));
            run.mark_changed();
        }
        return journal_ ? note_emptied(*journal_) : Result<void>{};
    }

    Result<void> send_all(changes::TaskRun& run) {
        ReplayTask task;
        task.master = job_.master;
        task.run_id = job_.target->run_id;
        task.clock_ahead_ms = job_.target->clock_ahead_ms;
        task.file = &*job_.file;
        task.keep_going = [&] { return run.lock().check(); };
        Deadline note_at = Deadline::after(between_notes);
        task.acknowledged = [&] {
            if (!note_at.passed()) return;
            note();
            note_at = Deadline::after(between_notes);
        };
        result_.begun = true;
        const Replayed& replayed = result_.replayed;
        const uint64_t behind = replayed.place;
        const Result<void> done = replay(context_, task, result_.replayed);
        note();
        const bool unsure =
            !done && (done.error().code == ErrorCode::unreachable || done.error().code == ErrorCode::timeout);
        if (unsure || replayed.place > behind) run.mark_changed();
        if (!done) {
            Error error = done.error();
            if (error.code == ErrorCode::interrupted) error.message = "interrupted before all keys were restored";
            const std::string so_far =
                fmt::format("{} of {} keys were restored", replayed.keys(), job_.file->facts.keys());
            error.cause += (error.cause.empty() ? "" : "; ") + so_far;
            return fail(std::move(error));
        }
        if (replayed.refused > 0)
            run.add_error(Error{
                ErrorCode::server,
                fmt::format("{} rejected {} keys or libraries of the backup", job_.master->name, replayed.refused),
                replayed.refusals.front(), "", reasons::refused_keys});
        return {};
    }

    // A place that cannot be written is one that is further ahead than the journal says: then keys are sent again.
    void note() {
        if (journal_) (void)note_place(*journal_, *job_.file, result_.replayed);
    }

    Result<void> compare(changes::TaskRun& run) {
        std::vector<const fleet::Node*> replicas;
        for (const topology::NodePicture& seen : picture().nodes) {
            if (seen.name == job_.master->name || seen.master_node != job_.master->name) continue;
            const auto node = std::ranges::find(instance().nodes, seen.name, &fleet::Node::name);
            if (node != instance().nodes.end()) replicas.push_back(&*node);
        }
        result_.compared = compare_restored(context_, *job_.master, replicas, *job_.target, result_.replayed, job_.mode,
                                            job_.patience);
        for (const Error& warning : result_.compared->warnings) run.add_warning(warning);
        return result_.compared->error ? Result<void>(fail(*result_.compared->error)) : Result<void>{};
    }

  private:
    const fleet::Instance& instance() const { return job_.seen->found.inventory.instances.front(); }
    const topology::Picture& picture() const { return job_.seen->pictures.front(); }

    Context& context_;
    const RestoreJob& job_;
    RestoreResult& result_;
    changes::Journal* journal_ = nullptr;
    bool has_begun_ = false;
};

std::vector<std::string> replay_lines(const RestoreJob& job) {
    if (!job.file) return {"RESTORE key ttl value REPLACE ABSTTL, of each key"};
    std::vector<std::string> lines;
    if (job.file->facts.functions > 0) lines.emplace_back("FUNCTION LOAD REPLACE code, for each library");
    for (const auto& [number, database] : job.file->databases)
        lines.push_back(
            fmt::format("SELECT {}; RESTORE key ttl value REPLACE ABSTTL, {} times", number, database.live));
    if (job.going_on && job.going_on->behind > 0)
        lines.push_back(fmt::format("except for the first {}", job.going_on->behind));
    return lines;
}

}  // namespace

std::vector<changes::Task> restore_tasks(Context& context, const RestoreJob& job, RestoreResult& result) {
    const auto restoring = std::make_shared<Restoring>(context, job, result);
    const auto call = [&](auto method) {
        return [restoring, method](changes::TaskRun& run) {
            return restoring->begin(run).and_then([&] { return std::invoke(method, *restoring, run); });
        };
    };
    const bool empties = job.mode == RestoreMode::replace_all && !job.going_on;
    std::vector<changes::Task> tasks;
    if (!job.safety_dir.empty() && !job.going_on)
        tasks.push_back({.id = "safety-backup",
                         .why = "Back up the current data, so that it can be restored.",
                         .lines = {"PSYNC ? -1, to " + job.safety_dir},
                         .kind = changes::Task::Kind::reads,
                         .run = call(&Restoring::save_what_is_there)});
    if (empties) {
        tasks.push_back({.id = "empty",
                         .why = "Delete all current keys (FLUSHALL).",
                         .lines = {"FLUSHALL ASYNC"},
                         .no_return = true,
                         .run = call(&Restoring::empty)});
        if (job.target && job.target->functions && !job.target->functions->empty())
            tasks.back().lines.emplace_back("FUNCTION FLUSH");
    }
    tasks.push_back({.id = "replay",
                     .why = "Write each key to the master, which sends it to its replicas.",
                     .lines = replay_lines(job),
                     .no_return = !empties,
                     .run = call(&Restoring::send_all)});
    tasks.push_back({.id = "compare",
                     .why = "Compare the number of keys on the master and its replicas.",
                     .lines = {"INFO keyspace, on each node"},
                     .kind = changes::Task::Kind::reads,
                     .run = call(&Restoring::compare)});
    for (changes::Task& task : tasks) task.node = job.master->name;
    return tasks;
}

}  // namespace redisctl
