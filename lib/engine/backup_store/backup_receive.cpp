#include "backup_store/backup_receive.h"

#include "backup_store/check.h"
#include "backup_store/key_dump.h"
#include "backup_store/transfer_progress.h"
#include "base/interrupt.h"
#include "base/text.h"
#include "redis/info_fields.h"
#include "redis/rdb_reader.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>

namespace redisctl {

using redis::Role;

namespace {

void describe_source(const BackupSource& source, const redis::NodeView& view, backup::Manifest& manifest) {
    manifest.node = source.node->name;
    manifest.role = redis::role_name(view.role);
    manifest.server = view.server;
    manifest.server_version = view.version;
    manifest.run_id = view.run_id;
}

}  // namespace

Result<redis::NodeView> ask_node_view(Context& context, const fleet::Node& node) {
    const fleet::Call call{&node, redis::node_view_requests()};
    return context.ask({&call, 1}).front().replies.and_then(redis::parse_node_view);
}

void note_of_source(Context& context, const InstanceState& state, const BackupSource& source) {
    if (source.state->view->role != Role::master) return;
    context.messages().note(
        fmt::format("{}: backing up from the master {} ({}), which can need extra memory for a fork", state.full_name(),
                    source.node->name, source.why));
}

void measure_data(Context& context, const BackupSource& source, backup::Manifest& manifest) {
    describe_source(source, *source.state->view, manifest);
    // Retention compares the history, in a dry run too. A dump of keys records none.
    if (!needs_key_dump(source)) manifest.replid = source.state->view->replid;
    const fleet::Call call{source.node, {{"INFO"}}};
    const auto replies = context.ask({&call, 1}).front().replies;
    const auto info = replies ? redis::read_info(replies->front(), "server") : fail(replies.error());
    if (!info) return;
    manifest.dataset_bytes = redis::count_of(*info, "used_memory_dataset");
    manifest.keys.emplace();
    for (const auto& [name, count] : redis::keys_by_database(*info))
        (*manifest.keys)[static_cast<uint64_t>(parse_int(name.substr(2)).value_or(0))].keys =
            static_cast<uint64_t>(count);
}

Result<void> record_source(const BackupSource& source, const redis::NodeView& view, backup::Manifest& manifest) {
    const NodeState& state = *source.state;
    if (view.role != state.view->role)
        return fail(
            Error{ErrorCode::conflict, fmt::format("{} is now a {}", source.node->name, redis::role_name(view.role)),
                  fmt::format("it was a {} when it was chosen for the backup", redis::role_name(state.view->role)),
                  "run the command again", "ROLE_CHANGED"});
    describe_source(source, view, manifest);
    if (view.role == Role::replica) manifest.lag_bytes = state.lag_bytes;
    return {};
}

Result<redis::RdbFacts> receive_rdb(Context& context, const BackupSource& source, fleet::Snapshot& snapshot,
                                    fleet::SnapshotOf what, storage::FileWriter& file, backup::Manifest& manifest) {
    const TimePoint begin = SteadyClock::now();
    manifest.time = rfc3339_now();
    context.messages().progress(fmt::format("{}: creating the RDB", printable(source.node->name)));
    Result<fleet::SnapshotStart> begun = snapshot.begin(what);
    if (!begun && what == fleet::SnapshotOf::rdb_and_commands && is_command_unavailable(begun.error()))
        begun.error().hint += "\nwithout PSYNC, writes cannot be recorded; to save the keys: " + Hint("backup rdb");
    TRY_ASSIGN(const fleet::SnapshotStart start, std::move(begun));
    TRY(record_source(source, start.view, manifest));
    manifest.replid = start.replid;
    manifest.offset = start.offset;

    // A diskless transfer has no known size, so its progress is counted in keys.
    uint64_t keys = 0;
    for (const auto& [database, count] : start.keys) keys += static_cast<uint64_t>(std::max<int64_t>(count, 0));
    TransferProgress progress(context.messages(), source.node->name, start.length, keys);
    const int64_t dataset_bytes = std::max<int64_t>(manifest.dataset_bytes.value_or(0), 0);
    file.expect_size(start.length.value_or(static_cast<uint64_t>(dataset_bytes)));
    redis::RdbReader reader;
    std::string bytes;
    while (true) {
        TRY(snapshot.next(bytes));
        if (bytes.empty()) break;
        TRY(reader.feed(bytes));
        TRY(file.write(bytes));
        manifest.bytes += bytes.size();
        progress.show(manifest.bytes, reader.keys());
    }
    TRY_ASSIGN(redis::RdbFacts facts, reader.finish());
    TRY(finish_rdb(facts, begin, file, manifest));
    return facts;
}

Result<void> finish_rdb(const redis::RdbFacts& facts, TimePoint begin, storage::FileWriter& file,
                        backup::Manifest& manifest) {
    TRY_ASSIGN(const storage::Digest stored, file.finish());
    manifest.bytes = stored.bytes;
    manifest.rdb_version = facts.version;
    manifest.keys = facts.not_counted.empty() ? std::optional(facts.databases) : std::nullopt;
    manifest.not_counted = facts.not_counted;
    manifest.not_restorable = backup::why_not_restorable(facts);
    manifest.functions = facts.functions;
    manifest.checksum = redis::checksum_name(facts.checksum);
    manifest.sha256 = stored.sha256;
    manifest.took_ms = std::chrono::duration_cast<Millis>(SteadyClock::now() - begin).count();
    return {};
}

std::string what_became_of(Context& context, const Error& error, const BackupSource& source) {
    const bool broke = error.code == ErrorCode::unreachable || error.code == ErrorCode::timeout;
    if (!broke || interrupt::count() > 0) return {};
    const Result<redis::NodeView> view = ask_node_view(context, *source.node);
    const redis::NodeView& before = *source.state->view;
    if (!view) return "it no longer responds";
    if (view->run_id != before.run_id) return "it was restarted or replaced";
    if (view->role != before.role)
        return fmt::format("its role changed from {} to {}", redis::role_name(before.role),
                           redis::role_name(view->role));
    if (view->master_host != before.master_host || view->master_port != before.master_port)
        return "it now replicates from another master";
    if (view->is_resyncing) return "it is doing a full resync from its master";
    return "it still responds and its role has not changed; check its log for the cause";
}

Error explained(Context& context, Error error, const BackupSource& source) {
    const std::string now = what_became_of(context, error, source);
    if (now.empty()) return error;
    error.message = fmt::format("the backup of {} was interrupted: {}", source.node->name, error.message);
    error.cause += (error.cause.empty() ? "" : "; ") + now + "; the incomplete file was removed";
    error.hint = "run the command again";
    return error;
}

}  // namespace redisctl
