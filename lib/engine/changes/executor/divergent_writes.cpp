#include "changes/executor/divergent_writes.h"

#include "base/fd.h"
#include "base/sealed_name.h"
#include "base/text.h"
#include "changes/executor/conditions.h"
#include "changes/plan/journal.h"
#include "redis/codec.h"
#include "redis/history.h"
#include "redis/info_fields.h"
#include "redis/keyspace.h"
#include "redis/node_view.h"
#include "redis/replication_log.h"
#include "storage/file.h"

#include <fmt/core.h>
#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include <fcntl.h>

namespace redisctl::changes {

namespace {

constexpr Millis divergence_request_timeout{3'000};

// The only database that holds keys; nullopt if there are several or none.
std::optional<int64_t> only_database(const redis::NodeView& view) {
    if (!view.data || view.data->databases.size() != 1) return std::nullopt;
    return parse_int(std::string_view(view.data->databases.begin()->first).substr(2));
}

// A master replicates an expiry as one of these commands.
constexpr auto deleting_commands = {"DEL", "UNLINK"};

int64_t deletions_in(const DivergentWrites& divergent) {
    int64_t count = 0;
    for (const char* name : deleting_commands)
        if (divergent.commands.contains(name)) count += divergent.commands.at(name);
    return count;
}

// An expiry is not a lost write. The stream does not mark it, so only the deletions that exceed all calls by clients
// are known to be expiries. The others still count.
void subtract_expiries(InstanceClient& client, DivergentWrites& divergent) {
    int64_t expiries = deletions_in(divergent);
    if (expiries == 0 || !divergent.whole) return;
    const Answer answer = client.ask_one({divergent.node, {Words{"INFO", "all"}}}, divergence_request_timeout);
    if (!answer) return;
    const redis::InfoFields info = redis::parse_info(answer->front().text);
    if (!info.contains("cmdstat_info")) return;
    for (const char* name : {"del", "unlink", "getdel", "delex", "delifeq", "migrate"})
        expiries -= redis::statistic_of(info, fmt::format("cmdstat_{}", name), "calls");
    expiries = std::min(expiries, redis::count_of(info, "expired_keys").value_or(0));
    for (const char* name : deleting_commands) {
        const auto command = divergent.commands.find(name);
        if (expiries <= 0 || command == divergent.commands.end()) continue;
        const int64_t count = std::min(expiries, command->second);
        expiries -= count;
        *divergent.writes -= count;
        command->second -= count;
        if (command->second == 0) divergent.commands.erase(command);
    }
}

struct BacklogWrites {
    DivergentWrites divergent;
    std::string text;  // for redis-cli --pipe
};

// `known`: the last common offset, used if the nodes no longer report it.
Result<BacklogWrites> read_backlog_writes(InstanceClient& client, const std::string& node, const std::string& versus,
                                          const ReadLimits& limits, std::optional<int64_t> known = {}) {
    const auto views = look_at_data(client, {node, versus}, divergence_request_timeout);
    for (const auto& [name, view] : views) TRY(view);
    const redis::NodeView& view = *views.at(node);
    redis::Divergence divergence = redis::compare(view, *views.at(versus));
    if (!divergence.only_first && known && view.master_offset)
        divergence = {
            .replid = view.replid, .shared = *known, .only_first = std::max<int64_t>(0, *view.master_offset - *known)};
    BacklogWrites result;
    DivergentWrites& divergent = result.divergent = {node, versus, divergence.only_first};
    divergent.replid = view.replid;
    if (redis::is_emptied_copy(*views.at(versus), view)) {
        divergent.bytes.reset();
        divergent.reason = fmt::format("{} is empty, or almost", versus);
        return result;
    }
    if (!divergence.only_first) {
        // An empty node has no writes to lose, whatever its history: a pod that restarted without a volume.
        if (redis::is_known_empty(view)) {
            divergent.bytes = divergent.writes = 0;
            return result;
        }
        divergent.reason = divergence.replid.empty()
                               ? divergence.why
                               : fmt::format("{} has no backlog, so its offset cannot be compared", node);
        return result;
    }
    if (*divergence.only_first == 0) {
        divergent.writes = 0;
        return result;
    }
    fleet::HistoryRange range;
    range.replid = divergence.replid;
    range.from = divergence.shared + 1;
    range.most = limits.bytes;
    Result<fleet::HistoryPart> part = client.history(node, range, Deadline::after(limits.time));
    if (!part) {
        const Error& error = part.error();
        if (error.code == ErrorCode::interrupted) return fail(error);
        divergent.reason = error.cause.empty() ? error.message : error.cause;
        return result;
    }
    divergent.bytes = std::max<int64_t>(0, *part->view.master_offset - divergence.shared);
    TRY_ASSIGN(redis::Commands commands, redis::read_commands(part->bytes));
    divergent.writes = commands.writes;
    divergent.commands = std::move(commands.by_name);
    divergent.prefixes = std::move(commands.by_prefix);
    divergent.whole = !part->cut && !commands.cut;
    subtract_expiries(client, divergent);
    if (part->cut) divergent.reason = fmt::format("only the first {} bytes were read", limits.bytes);
    result.text = std::move(commands.text);
    std::optional<int64_t> database = redis::last_selected(part->before);
    if (!database) database = only_database(view);
    // redis-cli starts in database 0.
    if (database && *database != 0) result.text.insert(0, redis::encode({"SELECT", std::to_string(*database)}));
    if (!database && divergent.reason.empty())
        divergent.reason = "cannot determine which database the first writes went to";
    return result;
}

Result<std::string> encrypt_writes(std::string_view text, const FileEncryption& encryption) {
    TRY_ASSIGN(const storage::Encoding encoding, storage::encoding_with(encryption.passphrase_file));
    std::string encrypted;
    const auto encryptor = encoding.passphrase->encryptor([&](std::string_view bytes) {
        encrypted += bytes;
        return Result<void>();
    });
    TRY(encryptor->write(text));
    TRY(encryptor->finish());
    return encrypted;
}

Result<void> write_file(const std::string& path, std::string_view text) {
    const std::filesystem::path directory = std::filesystem::path(path).parent_path();
    std::error_code failed;
    std::filesystem::create_directories(directory, failed);
    if (failed) return fail(state_write_error(path, failed.value()));
    // Unlike storage::write_file(), a fixed name: `resume` then overwrites what a killed process has left.
    const std::string partial = path + ".part";
    const Fd file(::open(partial.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    if (file) (void)::flock(file.get(), LOCK_EX | LOCK_NB);  // for storage::remove_if_abandoned()
    if (!file || !write_whole(file, text) || ::fsync(file.get()) != 0) return fail(state_write_error(path, errno));
    if (::rename(partial.c_str(), path.c_str()) != 0) return fail(state_write_error(path, errno));
    const Fd entry(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!entry || ::fsync(entry.get()) != 0) return fail(state_write_error(path, errno));
    return {};
}

}  // namespace

DivergentWrites divergent_writes_by_offsets(const std::string& node, const std::string& versus,
                                            const redis::Divergence& divergence) {
    DivergentWrites divergent{node, versus, divergence.only_first};
    if (divergent.bytes == 0)
        divergent.writes = 0;
    else if (divergent.bytes)
        divergent.reason = "a disconnected replica cannot send its backlog";
    else
        divergent.reason = divergence.why.empty() ? "its offset is unknown" : divergence.why;
    return divergent;
}

bool may_hold_writes(const DivergentWrites& divergent) {
    return divergent.writes.value_or(divergent.bytes.value_or(1)) > 0;
}

Result<DivergentWrites> read_divergent_writes(InstanceClient& client, const std::string& node,
                                              const std::string& versus, const ReadLimits& limits) {
    TRY_ASSIGN(BacklogWrites result, read_backlog_writes(client, node, versus, limits));
    return std::move(result.divergent);
}

Result<DivergentWrites> save_divergent_writes(InstanceClient& client, const SaveDivergentWrites& save) {
    TRY_ASSIGN(BacklogWrites result,
               read_backlog_writes(client, save.node, save.versus,
                                   {static_cast<size_t>(save.max_bytes), Millis(save.timeout_ms)}, save.shared));
    DivergentWrites& divergent = result.divergent;
    if (save.all || !divergent.writes || !divergent.whole) {
        const std::string directory = std::filesystem::path(save.file).parent_path();
        TRY_ASSIGN(divergent.file, client.save_all(save.node, directory, save.encryption.passphrase_file));
        // A writable replica's own writes are in no backlog, so an empty one proves nothing.
        if (save.all && divergent.writes == 0) {
            divergent.writes.reset();
            divergent.bytes.reset();
        }
    } else if (*divergent.writes > 0) {
        if (save.encryption.given()) {
            TRY_ASSIGN(result.text, encrypt_writes(result.text, save.encryption));
        }
        TRY(write_file(save.file, result.text));
        divergent.file = save.file;
    }
    return std::move(divergent);
}

bool saved_all(const DivergentWrites& divergent) {
    return without_sealed_suffix(divergent.file).ends_with(".rdb");
}

std::string amount_of(const DivergentWrites& divergent) {
    if (const int64_t deletions = deletions_in(divergent); deletions > 0 && divergent.writes && divergent.whole) {
        const char* noun = deletions == 1 ? "deletion or expiry" : "deletions or expiries";
        return fmt::format("{} and {} {}", counted(*divergent.writes - deletions, "write"), deletions, noun);
    }
    if (divergent.writes) return (divergent.whole ? "" : "more than ") + counted(*divergent.writes, "write");
    return divergent.bytes ? fmt::format("{} bytes", *divergent.bytes) : "an unknown number of writes";
}

std::string describe_saved_writes(const DivergentWrites& one) {
    const std::string kept = one.file.empty() ? "not saved: " + one.reason
                             : saved_all(one) ? "saved as part of that node's full dataset in " + one.file
                                              : "saved in " + one.file;
    if (!one.writes && !one.bytes)
        return fmt::format("the data of {}, which could not be compared with the master's, {}", one.node, kept);
    return fmt::format("{} that existed only on {}, {}", amount_of(one), one.node, kept);
}

}  // namespace redisctl::changes
