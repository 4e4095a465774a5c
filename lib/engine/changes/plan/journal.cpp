#include "changes/plan/journal.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "base/platform.h"
#include "base/reasons.h"
#include "base/text.h"
#include "base/time.h"
#include "changes/lock/lock.h"
#include "changes/plan/journal_lock.h"

#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <random>

#include <fcntl.h>
#include <unistd.h>

namespace redisctl::changes {

namespace {

// The fields of an unreadable plan that identify its instance.
Plan identity_of_unreadable_plan(const Json& json) {
    Plan plan;
    if (!json.is_object()) return plan;
    plan.command = text_at(json, "command");
    plan.instance = text_at(json, "instance");
    plan.ns = text_at(json, "namespace");
    plan.context = text_at(json, "context");
    plan.from = text_at(json, "from");
    plan.to = text_at(json, "to");
    return plan;
}

bool names_saved_data(const Json& record) {
    if (record.contains("undoneBy")) return true;
    if (!record.contains("result") || !record["result"].contains("unshared")) return false;
    return std::ranges::any_of(record["result"]["unshared"],
                               [](const Json& one) { return !text_at(one, "file").empty(); });
}

void add_saved_writes(const Json& record, Recorded& recorded) {
    std::optional<DivergentWrites> writes = divergent_writes_from_json(record.value("writes", Json()));
    if (!writes) return;
    writes->replid = text_at(record, "replid");
    recorded.names_saved_data = recorded.names_saved_data || !writes->file.empty();
    recorded.saved.push_back(std::move(*writes));
}

}  // namespace

Error state_write_error(const std::string& what, int number) {
    return {ErrorCode::refused, fmt::format("{} cannot be written", what), std::strerror(number),
            "free disk space, or use another directory: XDG_STATE_HOME=/var/tmp redisctl …", "JOURNAL"};
}

bool write_whole(const Fd& file, std::string_view text) {
    while (!text.empty()) {
        const ssize_t n = ::write(file.get(), text.data(), text.size());
        if (n < 0 && errno != EINTR) return false;
        if (n > 0) text.remove_prefix(static_cast<size_t>(n));
    }
    return true;
}

std::string new_operation() {
    std::random_device random;
    return fmt::format("{:08x}{:04x}", random(), random() & 0xffffu);
}

std::string journal_directory(const Environment& environment) {
    return state_directory(environment) + "/ops";
}

std::string journal_path(const Environment& environment, const std::string& operation) {
    return fmt::format("{}/{}.jsonl", journal_directory(environment), operation);
}

Result<Journal> Journal::create(const Environment& environment, const std::string& operation, const Plan& plan,
                                const std::string& continue_command, Need need) {
    const std::string directory = journal_directory(environment);
    const std::string path = journal_path(environment, operation);
    Journal journal(Fd(), path, operation);
    journal.need_ = need;
    std::error_code failed;
    std::filesystem::create_directories(directory, failed);
    if (!failed) journal.file_ = Fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0600));
    if (!journal.file_) {
        TRY(journal.write_failed(failed ? failed.value() : errno));
        return journal;
    }
    TRY(lock_journal(journal.file_, operation));
    const std::string holder = holder_identity(environment, operation);
    Json first{{"record", "plan"}, {"operation", operation}, {"holder", holder}, {"plan", to_json(plan)}};
    if (!continue_command.empty()) first["goesOnBy"] = continue_command;
    if (const Result<void> written = journal.append(std::move(first), true); !written) {
        ::unlink(path.c_str());
        return fail(written.error());
    }
    // A new file is durable only after its directory is synced.
    if (const Fd entry(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)); entry) ::fsync(entry.get());
    return journal;
}

Result<Journal> Journal::reopen(const Environment& environment, const std::string& path, const std::string& operation) {
    TRY_ASSIGN(Fd file, open_locked_journal(path, operation));
    // An incomplete operation that its own command continues may be reopened after its end record.
    if (const Result<Recorded> now = read_journal(path); now && !is_unfinished(*now))
        return fail(is_finished(*now).with_reason(std::string(ended_meanwhile)));
    Journal journal(std::move(file), path, operation);
    TRY(journal.append({{"record", "resumed"}, {"holder", holder_identity(environment, operation)}}, true));
    return journal;
}

Result<void> Journal::append(Json record, bool sync) {
    if (failure_) return {};
    record["at"] = rfc3339_now();
    // The leading newline separates this record from a truncated one.
    const std::string line = "\n" + record.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
    if (!write_whole(file_, line) || (sync && platform::sync_data(file_.get()) != 0)) return write_failed(errno);
    return {};
}

Result<void> Journal::write_failed(int number) {
    Error error = state_write_error("the journal " + path_, number);
    if (need_ == Need::required) return fail(std::move(error));
    // A journal that lacks steps would mislead `resume` and `abort`.
    if (file_) ::unlink(path_.c_str());
    failure_ = std::move(error);
    return {};
}

Result<void> Journal::intend(const std::string& step, bool undo) {
    return append({{"record", undo ? "undo" : "intent"}, {"step", step}}, true);
}

void Journal::note(const Json& record) {
    (void)append(record, false);
}

void Journal::note_saved(const DivergentWrites& writes) {
    note({{"record", "saved"}, {"writes", to_json(writes)}, {"replid", writes.replid}});
}

Result<void> Journal::keep(const Json& record) {
    return append(record, true);
}

Result<void> Journal::end(const Json& result) {
    return append({{"record", "end"}, {"result", result}}, true);
}

Result<std::vector<Json>> read_records(const std::string& path) {
    std::ifstream file(path);
    if (!file) return fail(ErrorCode::not_found, fmt::format("the journal {} does not exist", path));
    std::vector<Json> records;
    for (std::string line; std::getline(file, line);) {
        if (line.empty()) continue;
        if (Json record = parse_json(line); record.is_object()) records.push_back(std::move(record));
    }
    return records;
}

Result<Recorded> read_damaged_journal(const std::string& path) {
    std::error_code failed;
    const bool was_empty = std::filesystem::file_size(path, failed) == 0;
    TRY_ASSIGN(const std::vector<Json> records, read_records(path));
    Recorded recorded;
    recorded.path = path;
    recorded.operation = std::filesystem::path(path).stem();
    recorded.unreadable = Error{ErrorCode::protocol, fmt::format("the journal {} cannot be read", path),
                                "it contains no plan", Hint("abort", recorded.operation, "--forget"), "UNREADABLE"};
    for (const Json& record : records) {
        const std::string kind = text_at(record, "record");
        if (record.contains("undoneBy")) recorded.undone_by = text_at(record, "undoneBy");
        recorded.names_saved_data = recorded.names_saved_data || names_saved_data(record);
        if (record.contains("holder")) recorded.holders.insert(text_at(record, "holder"));
        if (kind == "plan" && record.contains("plan")) {
            recorded.started = text_at(record, "at");
            recorded.continue_command = text_at(record, "goesOnBy");
            Result<Plan> plan = plan_from_json(record["plan"]);
            if (plan) {
                recorded.plan = std::move(*plan);
                recorded.unreadable.reset();
            } else {
                recorded.plan = identity_of_unreadable_plan(record["plan"]);
                recorded.unreadable->cause = plan.error().cause;
            }
        } else if (kind == "intent") {
            recorded.last_step = text_at(record, "step");
            recorded.intended.insert(recorded.last_step);
        } else if (kind == "reading") {
            // A reading without an offset withdraws the previous one: the old master has accepted writes since.
            recorded.final_offset.reset();
            if (record.contains("finalOffset")) recorded.final_offset = integer_at(record, "finalOffset");
        } else if (kind == "saved") {
            add_saved_writes(record, recorded);
        } else if (kind == "promoted") {
            recorded.promoted = true;
        } else if (kind == "place") {
            recorded.place = {static_cast<uint64_t>(integer_at(record, "done")),
                              static_cast<uint64_t>(integer_at(record, "of"))};
        } else if (kind == "end") {
            recorded.ended = true;
            recorded.ended_at = text_at(record, "at");
            if (!record.contains("result")) continue;
            recorded.outcome = text_at(record["result"], "outcome");
            if (record["result"].contains("forgotten")) recorded.continue_command.clear();
            // A Sentinel may have promoted a different replica than planned.
            if (const std::string to = text_at(record["result"], "to"); !to.empty()) recorded.plan.to = to;
        } else if (kind == "resumed") {
            recorded.ended = false;
        }
    }
    recorded.running = is_journal_locked(path);
    // The plan is synced before the first change, so nothing was changed if it is absent or still being written.
    if (records.empty() && (was_empty || recorded.running)) recorded.ended = true;
    recorded.written = std::filesystem::last_write_time(path, failed).time_since_epoch().count();
    return recorded;
}

Result<Recorded> read_journal(const std::string& path) {
    TRY_ASSIGN(Recorded recorded, read_damaged_journal(path));
    if (recorded.unreadable) return fail(std::move(*recorded.unreadable));
    return recorded;
}

bool is_left(const Recorded& recorded) {
    return !recorded.running && is_unfinished(recorded);
}

bool is_unfinished(const Recorded& recorded) {
    return !recorded.ended || (!recorded.continue_command.empty() && recorded.outcome == "incomplete");
}

bool has_ended_harmlessly(const Environment& environment, const std::string& holder) {
    const Result<Recorded> recorded = read_damaged_journal(journal_path(environment, operation_of_holder(holder)));
    return recorded && recorded->holders.contains(holder) && !recorded->running &&
           (recorded->ended || !recorded->continue_command.empty());
}

bool restores_keys(std::string_view command) {
    return command == "restore rdb" || command == "restore aof" || command == "restore all" ||
           command == "snapshot restore";
}

Error is_finished(const Recorded& recorded) {
    return {ErrorCode::refused, fmt::format("operation {} is finished: {}", recorded.operation, recorded.outcome), "",
            Hint("history"), ""};
}

bool concerns(const Recorded& recorded, const SystemId& system) {
    const bool instance_unknown = recorded.unreadable && recorded.plan.instance.empty();
    return instance_unknown || same_system(system_of(recorded.plan), system);
}

bool made_master(const Recorded& recorded, const std::string& node) {
    if (recorded.ended || recorded.unreadable || node.empty()) return false;
    const Plan& plan = recorded.plan;
    return (plan.to == node || std::ranges::find(plan.instead, node, &Plan::to) != plan.instead.end()) &&
           std::ranges::any_of(plan.steps,
                               [&](const Step& step) { return step.commits && recorded.intended.contains(step.id); });
}

}  // namespace redisctl::changes
