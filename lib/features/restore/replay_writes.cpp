#include "restore/replay_writes.h"

#include "base/text.h"
#include "model/system.h"
#include "observe/observe.h"
#include "redis/codec.h"
#include "redis/replication_log.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <utility>

namespace redisctl {

namespace {

constexpr uintmax_t largest_file_of_writes = 1U << 30U;
constexpr size_t piece_of_writes = 1U << 20U;

struct SavedWrites {
    redis::Commands commands;
    size_t requests = 0;  // with SELECT, MULTI and EXEC
};

Result<SavedWrites> read_saved_writes(const std::string& path) {
    const auto unusable = [&](const std::string& why) {
        return fail(ErrorCode::usage, fmt::format("{} cannot be replayed", printable(path)), why,
                    "--replay takes a file named OPERATION-lost-NODE.resp; to restore an AOF, omit --replay");
    };
    std::error_code failed;
    const uintmax_t size = std::filesystem::file_size(path, failed);
    if (failed) return fail(ErrorCode::not_found, fmt::format("{} cannot be read", printable(path)), failed.message());
    if (size > largest_file_of_writes) return unusable("it is larger than 1GiB");
    std::ifstream file(path, std::ios::binary);
    Result<redis::Commands> commands = redis::read_commands(std::string(std::istreambuf_iterator<char>(file), {}));
    if (!commands) return unusable(commands.error().message);
    if (commands->cut) return unusable("it ends in the middle of a command or a transaction");
    if (commands->writes == 0) return unusable("it contains no writes");
    SavedWrites saved{std::move(*commands)};
    redis::Decoder decoder;
    for (size_t at = 0; at < saved.commands.text.size(); at += piece_of_writes) {
        decoder.feed(std::string_view(saved.commands.text).substr(at, piece_of_writes));
        for (auto request = decoder.next(); !request || *request; request = decoder.next()) {
            if (!request) return unusable(request.error().message);
            saved.requests++;
        }
    }
    return saved;
}

Result<void> send_saved_writes(Context& context, const fleet::Node& master, const SavedWrites& saved,
                               changes::TaskRun& run) {
    const auto pipeline = context.pipeline(master, {Deadline::never(), Millis(60'000)});
    size_t answered = 0, rejected = 0;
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
    run.mark_changed();
    for (size_t at = 0; at < saved.commands.text.size(); at += piece_of_writes) {
        TRY(pipeline->put(std::string_view(saved.commands.text).substr(at, piece_of_writes)));
        TRY(take(0));
    }
    TRY(take(saved.requests - std::min(answered, saved.requests)));
    if (rejected == 0) return {};
    return fail(Error{ErrorCode::server, fmt::format("{} rejected {} commands", master.name, rejected), first_rejection,
                      "the other commands were applied: replaying again would repeat increments and pushes",
                      "REFUSED_WRITES"});
}

}  // namespace

Result<changes::Ended> replay_saved_writes(Context& context, const std::string& path,
                                           changes::ChangeObserver& observer) {
    TRY_ASSIGN(const SavedWrites saved, read_saved_writes(path));
    changes::Change change(context, "restore aof --replay", observer);
    TRY_ASSIGN(const Observation seen, observe::observe(context, {observe::Depth::members, observe::Scope::one}));
    const InstanceState& state = seen.state();
    change.examined(state);
    if (const std::optional<Error> unread = no_node_read(state)) return change.refuse(*unread);
    const auto master = std::ranges::find(state.nodes, state.masters.agreed, &fleet::Node::name);
    if (master == state.nodes.end())
        return change.refuse({ErrorCode::refused, fmt::format("the master of {} is unknown", state.full_name()), "",
                              model::way_to_one_master(state.system), "NO_MASTER"});

    const std::string writes = counted(saved.commands.writes, "write");
    changes::Task task{.id = "write",
                       .why = fmt::format("Send {} to the master.", writes),
                       .node = master->name,
                       .no_return = true,
                       .run = [&](changes::TaskRun& run) { return send_saved_writes(context, *master, saved, run); }};
    for (const auto& [name, count] : saved.commands.by_name) task.lines.push_back(fmt::format("{} {}", count, name));
    const changes::Proposal proposal{
        .consent = {"The replayed writes will overwrite any newer values of the same keys. "},
        .about = fmt::format("{} -> {}", printable(path), master->name),
        .describe = [&](changes::OperationResult& result) {
            if (result.report.errors.empty()) result.achieved = {"replayed " + writes};
        }};
    // The prompt's warning is not shown in a dry run, or with --confirm.
    changes::Plan plan = change.empty_plan();
    plan.notes.push_back("values that these writes overwrite are not saved; to save them first: " +
                         Hint("backup rdb", "--dir", "DIR"));
    return change.run(std::move(plan), proposal, {task});
}

}  // namespace redisctl
