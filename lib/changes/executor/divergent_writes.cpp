#include "changes/executor/divergent_writes.h"

#include "base/fd.h"
#include "base/text.h"
#include "changes/executor/conditions.h"
#include "redis/codec.h"
#include "redis/history.h"
#include "redis/info_fields.h"
#include "redis/node_view.h"
#include "redis/replication_log.h"

#include <fmt/core.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <vector>

#include <fcntl.h>

namespace redisctl::changes {

namespace {

constexpr Millis history_look{3'000};

// By database; nullopt when the node does not tell.
std::optional<std::map<std::string, int64_t>> keys_of(InstanceClient& world, const std::string& node) {
    const Ask ask{node, {{"INFO", "keyspace"}}};
    const std::vector<Answer> answers = world.ask(std::span(&ask, 1), Deadline::after(history_look));
    if (!answers[0] || answers[0]->front().is_error()) return std::nullopt;
    return redis::keys_by_database(redis::parse_info(answers[0]->front().text));
}

// The only database that holds keys; nullopt when there are several, or none, or the node does not tell.
std::optional<int64_t> only_database(InstanceClient& world, const std::string& node) {
    const auto keys = keys_of(world, node);
    if (!keys || keys->size() != 1) return std::nullopt;
    return parse_int(std::string_view(keys->begin()->first).substr(2));
}

struct Read {
    DivergentWrites unshared;
    std::string text;  // for redis-cli --pipe
};

// `known`: the last byte that both have, where their views do not tell.
Result<Read> read(InstanceClient& world, const std::string& node, const std::string& versus, const ReadLimits& limits,
                  std::optional<int64_t> known = {}) {
    const std::vector<std::string> both{node, versus};
    const auto views = look_at(world, both, Deadline::after(history_look));
    for (const auto& [name, view] : views) TRY(view);
    const redis::NodeView& view = *views.at(node);
    redis::Divergence parted = redis::compare(view, *views.at(versus));
    if (!parted.only_first && known && view.master_offset)
        parted = {view.replid, *known, {}, std::max<int64_t>(0, *view.master_offset - *known), {}};
    Read result;
    DivergentWrites& unshared = result.unshared;
    unshared.node = node;
    unshared.versus = versus;
    unshared.bytes = parted.only_first;
    if (!parted.only_first) {
        // Whatever its history is: what holds nothing has no write to give up. A pod that came back without a disk.
        if (const auto keys = keys_of(world, node); keys && keys->empty()) {
            unshared.bytes = unshared.writes = 0;
            return result;
        }
        unshared.reason = parted.replid.empty()
                              ? parted.why
                              : fmt::format("{} keeps no backlog, so its offset cannot be compared", node);
        return result;
    }
    if (*parted.only_first == 0) {
        unshared.writes = 0;
        return result;
    }
    fleet::HistoryRange range;
    range.replid = parted.replid;
    range.from = parted.shared + 1;
    range.most = limits.bytes;
    Result<fleet::HistoryPart> part = world.history(node, range, Deadline::after(limits.time));
    if (!part) {
        const Error& error = part.error();
        if (error.code == ErrorCode::interrupted) return fail(error);
        unshared.reason = error.cause.empty() ? error.message : error.cause;
        return result;
    }
    unshared.bytes = std::max<int64_t>(0, *part->view.master_offset - parted.shared);
    TRY_ASSIGN(redis::Commands commands, redis::read_commands(part->bytes));
    unshared.writes = commands.writes;
    unshared.commands = std::move(commands.by_name);
    unshared.prefixes = std::move(commands.by_prefix);
    unshared.whole = !part->cut && !commands.cut;
    if (part->cut) unshared.reason = fmt::format("only the first {} bytes were read", limits.bytes);
    result.text = std::move(commands.text);
    std::optional<int64_t> database = redis::last_selected(part->before);
    if (!database) database = only_database(world, node);
    // redis-cli begins in database 0.
    if (database && *database != 0) result.text.insert(0, redis::encode({"SELECT", std::to_string(*database)}));
    if (!database && unshared.reason.empty()) unshared.reason = "the database of the first writes is unknown";
    return result;
}

Error cannot_save(const std::string& path, int number) {
    return Error{ErrorCode::refused, fmt::format("{} cannot be written", path), std::strerror(number),
                 "free disk space, or use another folder: XDG_STATE_HOME=/var/tmp redisctl …", "JOURNAL"};
}

Result<void> write_file(const std::string& path, std::string_view text) {
    const std::filesystem::path folder = std::filesystem::path(path).parent_path();
    std::error_code failed;
    std::filesystem::create_directories(folder, failed);
    if (failed) return fail(cannot_save(path, failed.value()));
    const std::string begun = path + ".part";
    {
        const Fd file(::open(begun.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
        if (!file) return fail(cannot_save(path, errno));
        while (!text.empty()) {
            const ssize_t n = ::write(file.get(), text.data(), text.size());
            if (n < 0 && errno == EINTR) continue;
            if (n < 0) return fail(cannot_save(path, errno));
            text.remove_prefix(static_cast<size_t>(n));
        }
        if (::fsync(file.get()) != 0) return fail(cannot_save(path, errno));
    }
    if (::rename(begun.c_str(), path.c_str()) != 0) return fail(cannot_save(path, errno));
    const Fd entry(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!entry || ::fsync(entry.get()) != 0) return fail(cannot_save(path, errno));
    return {};
}

}  // namespace

DivergentWrites unshared_by_offsets(const std::string& node, const std::string& versus,
                                    const redis::Divergence& parted) {
    DivergentWrites unshared;
    unshared.node = node;
    unshared.versus = versus;
    unshared.bytes = parted.only_first;
    if (unshared.bytes == 0)
        unshared.writes = 0;
    else if (unshared.bytes)
        unshared.reason = "a replica without a link does not show its history";
    else
        unshared.reason = parted.why.empty() ? "its offset is unknown" : parted.why;
    return unshared;
}

bool may_hold_writes(const DivergentWrites& unshared) {
    return unshared.writes.value_or(unshared.bytes.value_or(1)) > 0;
}

Result<DivergentWrites> read_unshared(InstanceClient& world, const std::string& node, const std::string& versus,
                                      const ReadLimits& limits) {
    TRY_ASSIGN(Read result, read(world, node, versus, limits));
    return std::move(result.unshared);
}

Result<DivergentWrites> save_unshared(InstanceClient& world, const SaveUnshared& save) {
    TRY_ASSIGN(Read result, read(world, save.node, save.versus,
                                 {static_cast<size_t>(save.max_bytes), Millis(save.timeout_ms)}, save.shared));
    DivergentWrites& unshared = result.unshared;
    if (save.all || !unshared.writes || !unshared.whole) {
        const std::string folder = std::filesystem::path(save.file).parent_path();
        TRY_ASSIGN(unshared.file, world.save_all(save.node, folder));
    } else if (*unshared.writes > 0) {
        TRY(write_file(save.file, result.text));
        unshared.file = save.file;
    }
    return std::move(unshared);
}

bool saved_all(const DivergentWrites& unshared) {
    return unshared.file.ends_with(".rdb");
}

std::string amount_of(const DivergentWrites& unshared) {
    if (unshared.writes) return (unshared.whole ? "" : "more than ") + counted(*unshared.writes, "write");
    return unshared.bytes ? fmt::format("{} bytes", *unshared.bytes) : "an unknown number of writes";
}

}  // namespace redisctl::changes
