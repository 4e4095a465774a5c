#include "backup/aof_save.h"

#include "backup/recording/incr_file.h"
#include "backup_store/backup_receive.h"
#include "backup_store/private_folder.h"
#include "backup_store/transfer_progress.h"
#include "base/interrupt.h"
#include "base/text.h"
#include "redis/info_fields.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl {

namespace {

using backup::IncrFile;
using backup::Manifest;

// How many clients the node has hung up on because they read too slowly; nullopt: it does not count them (Redis 7.0).
std::optional<int64_t> hung_up_on(Context& context, const fleet::Node& node) {
    const fleet::Call call{&node, {{"INFO", "stats"}}};
    const auto replies = context.ask({&call, 1}).front().replies;
    const auto stats = replies ? redis::read_info(replies->front(), "stats") : fail(replies.error());
    return stats ? redis::count_of(*stats, "client_output_buffer_limit_disconnections") : std::nullopt;
}

class AofSaving {
  public:
    AofSaving(Context& context, const fleet::Node& master, const BackupSource& source, backup::BackupWriter& into)
        : context_(context),
          master_(master),
          source_(source),
          into_(into),
          manifest_(into.manifest()),
          hung_up_before_(hung_up_on(context, *source.node)) {}

    Result<std::optional<Error>> run(const fleet::Waiting& waiting) {
        const storage::Encoding& encoding = into_.data_encoding();
        const std::string incr_file = in_own_folder(backup::aof_segment_name(1)) + encoding.ending();
        TRY_ASSIGN(storage::FileWriter * rdb, into_.create_rdb(in_own_folder(backup::aof_base_name)));
        measure_data(context_, source_, manifest_);
        if (into_.is_dry_run()) {
            add_part(backup::aof_incr, incr_file, {}, manifest_.encrypted);
            return std::optional<Error>();
        }
        fleet::Snapshot snapshot = context_.fleet().snapshot(*source_.node, waiting);
        const auto base =
            receive_rdb(context_, source_, snapshot, fleet::SnapshotOf::rdb_and_commands, *rdb, manifest_);
        if (!base) return fail(with_buffer_limit(explained(context_, base.error(), source_)));
        TRY_ASSIGN(storage::FileWriter * file, into_.create(incr_file, encoding));
        const std::string& folder = into_.folder();
        IncrFile incr(*file, storage::is_url(folder) ? backup::work_directory(context_.environment()) : folder,
                      manifest_.offset, stream_database(*base));
        manifest_.aof.emplace();
        std::optional<Error> ended_early;
        if (Result<void> followed = follow(snapshot, incr); !followed) {
            // A file that cannot be written is not whole up to any place.
            if (followed.error().code == ErrorCode::io) return fail(followed.error());
            ended_early = too_early(std::move(followed).error(), incr);
        }
        const interrupt::Patience until_second_signal(2);
        TRY_ASSIGN(const storage::Digest stored, incr.finish());
        manifest_.aof->offset = incr.offset();
        manifest_.aof->commands = incr.commands();
        manifest_.aof->time = rfc3339_now();
        add_part(backup::aof_incr, incr_file, stored, manifest_.encrypted);
        TRY(write_list());
        return ended_early;
    }

  private:
    Result<void> follow(fleet::Snapshot& snapshot, IncrFile& incr) {
        std::optional<Error> of_master;
        TRY_ASSIGN(const int64_t target, written_by_now(of_master));
        TransferProgress progress(context_.messages(), source_.node->name, std::nullopt, 0);
        std::string bytes;
        while (incr.offset() < target) {
            TRY(snapshot.next_commands(bytes, incr.received(), Deadline::never()));
            const interrupt::Patience until_second_signal(2);  // Ctrl-C must not cut a write to the storage
            TRY(incr.feed(bytes));
            progress.show(incr.size(), 0);
        }
        manifest_.aof->ended = "caught-up";
        return of_master ? Result<void>(fail(*of_master)) : Result<void>{};
    }

    // The master's offset. If the master does not report it: the source node's offset, with the reason.
    Result<int64_t> written_by_now(std::optional<Error>& of_master) {
        auto offset = offset_of(master_);
        if (offset || &master_ == source_.node || offset.error().code == ErrorCode::interrupted) return offset;
        of_master = offset.error();
        return offset_of(*source_.node);
    }

    Result<int64_t> offset_of(const fleet::Node& node) {
        TRY_ASSIGN(const redis::NodeView view, ask_node_view(context_, node));
        if (view.replid != manifest_.replid || !view.master_offset)
            return fail(Error{ErrorCode::conflict,
                              fmt::format("the replication history of {} no longer matches this backup", node.name),
                              "another node became the master, or the data was replaced", "run the command again",
                              "OTHER_HISTORY"});
        return *view.master_offset;
    }

    Error too_early(Error error, const IncrFile& incr) {
        manifest_.aof->ended = error.code == ErrorCode::interrupted ? "interrupted" : "broken";
        const std::string now = what_became_of(context_, error, source_);
        if (!now.empty()) error.cause += (error.cause.empty() ? "" : "; ") + now;
        error = with_buffer_limit(std::move(error));
        error.message = fmt::format("the AOF backup of {} ended early: {}", source_.node->name, error.message);
        error.cause +=
            fmt::format("{}the AOF is complete up to offset {}", error.cause.empty() ? "" : "; ", incr.offset());
        if (error.reason.empty()) error.reason = "AOF_ENDS_EARLY";
        error.hint = "run the command again";
        return error;
    }

    // Adds the output buffer limit to the cause, if the node has closed a connection for it meanwhile.
    Error with_buffer_limit(Error error) {
        if (error.code == ErrorCode::unreachable && hung_up_before_ &&
            hung_up_on(context_, *source_.node) > hung_up_before_)
            error.cause +=
                "; the server closed the connection because redisctl was reading too slowly "
                "(client-output-buffer-limit for replicas is too small)";
        return error;
    }

    std::string in_own_folder(const std::string& name) const { return backup::aof_folder_name(manifest_) + "/" + name; }

    void add_part(std::string_view name, const std::string& file, const storage::Digest& stored, bool encrypted) {
        manifest_.parts.push_back(
            {std::string(backup::aof_kind), std::string(name), file, stored.bytes, stored.sha256, encrypted});
    }

    Result<void> write_list() {
        TRY_ASSIGN(storage::FileWriter * list, into_.create(in_own_folder(backup::aof_list_name), {}));
        TRY(list->write(backup::aof_list_text({backup::aof_segment_name(1)})));
        TRY_ASSIGN(const storage::Digest stored, list->finish());
        add_part("manifest", in_own_folder(backup::aof_list_name), stored, false);
        return {};
    }

    Context& context_;
    const fleet::Node& master_;  // the source, if the master is unknown
    const BackupSource& source_;
    backup::BackupWriter& into_;
    Manifest& manifest_;
    const std::optional<int64_t> hung_up_before_;
};

}  // namespace

uint64_t stream_database(const redis::RdbFacts& base) {
    const auto note = base.notes.find("repl-stream-db");
    return note == base.notes.end() ? 0
                                    : static_cast<uint64_t>(std::max<int64_t>(parse_int(note->second).value_or(0), 0));
}

Result<std::optional<Error>> add_aof(Context& context, const InstanceState& state, const BackupSource& source,
                                     const fleet::Waiting& waiting, backup::BackupWriter& into) {
    if (!into.is_dry_run()) note_of_source(context, state, source);
    const auto master = std::ranges::find(state.nodes, state.masters.agreed, &fleet::Node::name);
    return AofSaving(context, master == state.nodes.end() ? *source.node : *master, source, into).run(waiting);
}

}  // namespace redisctl
