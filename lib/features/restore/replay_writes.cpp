#include "restore/replay_writes.h"

#include "base/json_values.h"
#include "base/sealed_name.h"
#include "base/text.h"
#include "model/system.h"
#include "observe/observe.h"
#include "redis/replication_log.h"
#include "restore/journal.h"
#include "restore/replay_filter.h"
#include "restore/safety_backup.h"
#include "restore/write_batches.h"
#include "runner/memory_watch.h"
#include "storage/file.h"
#include "storage/storage.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <utility>

namespace redisctl {

namespace {

constexpr uintmax_t largest_file_of_writes = 1U << 30U;
constexpr size_t piece_of_writes = 1U << 20U;

Result<redis::Commands> read_saved_writes(const std::string& path, storage::Passphrase& passphrase) {
    const auto unusable = [&](const std::string& why) {
        return fail(ErrorCode::usage, fmt::format("{} cannot be replayed", printable(path)), why,
                    "--replay takes a file named OPERATION-lost-NODE.resp; to restore an AOF, omit --replay");
    };
    std::error_code failed;
    const uintmax_t size = std::filesystem::file_size(path, failed);
    if (failed) return fail(ErrorCode::not_found, fmt::format("{} cannot be read", printable(path)), failed.message());
    std::string text;
    const auto append = [&](std::string_view bytes) -> Result<void> {
        text += bytes;
        // A compressed file holds more than its size.
        if (std::max<uintmax_t>(size, text.size()) > largest_file_of_writes) return unusable("it is larger than 1GiB");
        return {};
    };
    TRY_ASSIGN(const storage::FileRead file, storage::read_file(*storage::local_storage(), path, passphrase, append));
    if (file.undecoded) return fail(*file.undecoded);
    Result<redis::Commands> commands = redis::read_commands(text);
    if (!commands) return unusable(commands.error().message);
    if (commands->cut) return unusable("it ends in the middle of a command or a transaction");
    if (commands->writes == 0) return unusable("it contains no writes");
    return commands;
}

class WriteReplay {
  public:
    WriteReplay(Context& context, const ReplayOptions& options, redis::Commands saved, storage::Encoding encoding)
        : context_(context), options_(options), saved_(std::move(saved)), encoding_(std::move(encoding)) {}

    Result<changes::Ended> run(changes::ChangeObserver& observer) {
        TRY(select_writes());
        changes::Change change(context_, "restore aof --replay", observer);
        TRY_ASSIGN(const Observation seen, observe::observe(context_, {observe::Depth::members, observe::Scope::one}));
        const InstanceState& state = seen.state();
        change.examined(state);
        if (const std::optional<Error> unread = no_node_read(state)) return change.refuse(*unread);
        master_ = state.node(state.masters.agreed);
        if (master_ == nullptr)
            return change.refuse({ErrorCode::refused, fmt::format("the master of {} is unknown", state.full_name()), "",
                                  model::way_to_one_master(state.system), "NO_MASTER"});

        changes::Plan plan = change.empty_plan();
        describe_deletions(plan);
        check_memory(state, plan);
        std::vector<changes::Task> tasks;
        if (!options_.no_safety_backup && commands().writes > 0) {
            plan.checks.push_back(check_safety_directory(context_, safety_directory()));
            tasks.push_back(safety_backup_task(safety_directory()));
            tasks.back().run = [&](changes::TaskRun& run) { return save_current_data(state, run); };
        }
        tasks.push_back(write_task());
        return change.run(std::move(plan), proposal(change.id()), tasks);
    }

  private:
    const redis::Commands& commands() const { return options_.skip_deletes ? remaining_ : saved_; }

    std::string safety_directory() const {
        return options_.dir.empty() ? storage::directory_of(options_.path) : options_.dir;
    }

    Hint with_passphrase(const Hint& restore) const {
        if (!encoding_.passphrase) return restore;
        return restore.with("--passphrase-file", storage::absolute(options_.passphrase_file));
    }

    Result<void> select_writes() {
        TRY_ASSIGN(FilteredWrites filtered, filter_deletions(saved_.text, clock_ms()));
        deletions_ = std::move(filtered.deletions);
        if (!options_.skip_deletes) return {};
        obsolete_ = filtered.obsolete;
        keys_to_check_ = std::move(filtered.keys_to_check);
        TRY_ASSIGN(remaining_, redis::read_commands(filtered.text));
        return {};
    }

    std::string deletions_text() const {
        std::vector<std::string> parts;
        parts.reserve(deletions_.size());
        for (const auto& [name, count] : deletions_) parts.push_back(fmt::format("{} {}", count, printable(name)));
        std::string text = fmt::format("deletions and pops ({})", fmt::join(parts, ", "));
        if (obsolete_ > 0) text += fmt::format(", and {} to those deleted keys", counted(obsolete_, "write"));
        if (keys_to_check_.empty()) return text;
        constexpr size_t most_names = 20;
        std::vector<std::string> names;
        for (const std::string& key : keys_to_check_)
            if (names.size() < most_names) names.push_back(printable(key));
        return text + fmt::format("; check {} that the file rebuilds or renames: {}",
                                  counted(static_cast<int64_t>(keys_to_check_.size()), "key"), fmt::join(names, ", "));
    }

    void describe_deletions(changes::Plan& plan) const {
        if (deletions_.empty()) return;
        if (options_.skip_deletes)
            plan.notes.push_back("left out: " + deletions_text());
        else
            plan.checks.push_back({.name = "deletions",
                                   .verdict = changes::Verdict::warn,
                                   .value = deletions_text() + " will be applied to the live data",
                                   .limit = "no live data is removed",
                                   .hint = "to leave them out: " + Hint::again("--skip-deletes")});
    }

    // Commands say little about the memory that they need. A replay does not stop for evictions, so it is generous.
    static changes::MemoryNeed need_of(size_t command_bytes) { return {3 * static_cast<int64_t>(command_bytes)}; }

    void check_memory(const InstanceState& state, changes::Plan& plan) {
        memory_ = changes::MemoryWatch::of_instance(context_, state, master_->name);
        // A full cache takes a few writes like any others.
        constexpr size_t negligible_bytes = 16 << 10;
        const size_t bytes = commands().text.size();
        changes::Check check = memory_->budget().check("memory", need_of(bytes));
        memory_->budget().is_overridden = options_.overrides_memory;
        if (bytes < negligible_bytes || check.is_ok()) return;
        if (options_.overrides_memory && changes::refuses(check)) {
            check.verdict = changes::Verdict::warn;
            check.overridden = true;
        }
        plan.checks.push_back(std::move(check));
    }

    Json counts() const {
        return {
            {"writes", commands().writes}, {"deletions", deletions_}, {"skipped", saved_.writes - commands().writes}};
    }

    changes::Proposal proposal(const std::string& operation) const {
        std::string warning = "The replayed writes will overwrite any newer values of the same keys. ";
        if (!options_.skip_deletes && !deletions_.empty()) warning += "They will also DELETE live data. ";
        return {
            .consent = {warning},
            .about = fmt::format("{} -> {}", printable(options_.path), master_->name),
            .baseline = counts(),
            // A second replay would repeat increments and pushes, so an interrupted one can only be closed or undone.
            .continue_with = Hint("abort", operation, "--forget"),
            .describe = [this](changes::OperationResult& result) { describe(result); }};
    }

    void describe(changes::OperationResult& result) const {
        if (result.report.errors.empty()) result.achieved = {"replayed " + counted(commands().writes, "write")};
        if (options_.skip_deletes && !deletions_.empty()) result.achieved.push_back("left out: " + deletions_text());
        if (!safety_backup_.empty()) result.achieved.push_back("previous data: " + printable(safety_backup_));
        result.own_proof = counts();
        result.own_proof["safetyBackup"] = text_or_null(safety_backup_);
    }

    Result<void> save_current_data(const InstanceState& state, changes::TaskRun& run) {
        const SaveSettings settings{.dir = safety_directory(), .encodings = {encoding_, encoding_}};
        TRY_ASSIGN(safety_backup_, save_safety_backup(context_, state, settings, run));
        if (run.journal() == nullptr) return {};
        const Hint undo("restore rdb", storage::absolute(safety_backup_), "--replace-all");
        return note_safety_backup(*run.journal(), safety_backup_, with_passphrase(undo));
    }

    changes::Task write_task() {
        changes::Task task{.id = "write",
                           .why = fmt::format("Send {} to the master.", counted(commands().writes, "write")),
                           .node = master_->name,
                           .no_return = true,
                           .run = [this](changes::TaskRun& run) { return write(run); }};
        for (const auto& [name, count] : commands().by_name) task.lines.push_back(fmt::format("{} {}", count, name));
        return task;
    }

    Result<void> write(changes::TaskRun& run) {
        // More expiry times may have passed during the prompt and the backup.
        TRY(select_writes());
        if (commands().writes == 0) return {};
        EvictionWatch watch;
        TRY(update(watch));
        run.mark_changed();
        Result<void> sent = send(commands().text);
        if (update(watch) && watch.evicted() > 0) run.add_warning(eviction_error(master_->name, watch.evicted()));
        return sent;
    }

    Result<void> update(EvictionWatch& watch) {
        TRY_ASSIGN(const Holding now, ask_holdings(context_, {master_}).front());
        watch.update(now.info);
        memory_->update(0, now.info);
        return {};
    }

    // Replaying the whole file again would repeat increments and pushes, so the unsent commands get a file of their
    // own.
    Error save_rest(Error stop, const WriteBatch& first, std::string_view text, size_t rejected) const {
        std::filesystem::path path(without_sealed_suffix(storage::absolute(options_.path)));
        path.replace_extension(".rest.resp" + encoding_.ending());
        const auto save = [&]() -> Result<void> {
            TRY_ASSIGN(auto upload, storage::local_storage()->create(path.parent_path(), path.filename()));
            storage::FileWriter file(std::move(upload), encoding_);
            TRY(file.write(redis::encode({"SELECT", first.database})));
            TRY(file.write(text.substr(first.begin)));
            TRY(file.finish());
            return file.commit();
        };
        const Result<void> saved = save();
        stop.cause += fmt::format("{}{} of {} of commands were sent", stop.cause.empty() ? "" : "; ",
                                  human_bytes(first.begin), human_bytes(text.size()));
        if (rejected > 0) stop.cause += fmt::format(", and {} of those commands were rejected", rejected);
        if (!stop.hint.empty()) stop.hint += '\n';
        if (saved)
            stop.hint +=
                "afterwards, send only the rest: " + with_passphrase(Hint("restore aof", path.string(), "--replay"));
        else
            stop.hint += "do not replay the file again; its rest could not be saved: " + saved.error().message;
        return stop;
    }

    Result<void> send(std::string_view text) {
        size_t requests = 0, answered = 0, rejected = 0;
        TRY_ASSIGN(const std::vector<WriteBatch> batches, split_into_batches(text));
        const auto pipeline = context_.pipeline(*master_, {Deadline::never(), Millis(60'000)});
        std::string first_rejection;
        const auto take = [&](size_t at_least) -> Result<void> {
            TRY_ASSIGN(const std::vector<redis::Value> replies, pipeline->take(at_least));
            answered += replies.size();
            for (const redis::Value& reply : replies) {
                const auto inner = std::ranges::find_if(reply.elements, &redis::Value::is_error);
                const redis::Value& result = inner == reply.elements.end() ? reply : *inner;
                if (result.is_error() && rejected++ == 0) first_rejection = printable(result.text);
            }
            return {};
        };
        const auto take_all = [&] { return take(requests - std::min(answered, requests)); };
        for (const WriteBatch& batch : batches) {
            const changes::MemoryNeed next = need_of(batch.end - batch.begin);
            if (memory_->is_due_before(next)) {
                TRY(take_all());
                memory_->poll(0);
                if (Result<void> room = memory_->await_room(next); !room)
                    return fail(save_rest(std::move(room).error(), batch, text, rejected));
            }
            for (size_t at = batch.begin; at < batch.end; at += piece_of_writes) {
                TRY(pipeline->put(text.substr(at, std::min(piece_of_writes, batch.end - at))));
                TRY(take(0));
            }
            requests += batch.requests;
        }
        TRY(take_all());
        if (rejected == 0) return {};
        return fail(Error{
            ErrorCode::server, fmt::format("{} rejected {} commands", master_->name, rejected), first_rejection,
            "the other commands were applied: replaying again would repeat increments and pushes", "REFUSED_WRITES"});
    }

    Context& context_;
    const ReplayOptions& options_;
    const redis::Commands saved_;
    const storage::Encoding encoding_;  // of the safety backup, and of the unsent rest
    redis::Commands remaining_;         // with --skip-deletes
    std::map<std::string, int64_t> deletions_;
    int64_t obsolete_ = 0;
    std::set<std::string> keys_to_check_;
    const fleet::Node* master_ = nullptr;
    std::optional<changes::MemoryWatch> memory_;
    std::string safety_backup_;
};

}  // namespace

Result<changes::Ended> replay_saved_writes(Context& context, const ReplayOptions& options,
                                           changes::ChangeObserver& observer) {
    const auto passphrase = std::make_shared<storage::Passphrase>(options.passphrase_file);
    TRY_ASSIGN(redis::Commands saved, read_saved_writes(options.path, *passphrase));
    // No unencrypted data may be stored next to an encrypted file.
    storage::Encoding encoding{.passphrase = passphrase->has_key() ? passphrase : nullptr};
    return WriteReplay(context, options, std::move(saved), std::move(encoding)).run(observer);
}

}  // namespace redisctl
