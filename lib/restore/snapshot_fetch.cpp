#include "restore/snapshot_fetch.h"

#include "backup/atomic_file.h"
#include "backup/backup_receive.h"
#include "backup/backup_save.h"
#include "base/text.h"
#include "redis/config_file.h"
#include "restore/pod_server.h"

#include <fmt/core.h>

namespace redisctl {

namespace {

constexpr Millis fetch_round{10'000}, next_byte_in{60'000};

class Fetching {
  public:
    Fetching(Context& context, const fleet::Instance& instance, const SnapshotCopy& copy)
        : context_(context), instance_(instance), copy_(copy) {}

    std::unique_ptr<TemporaryServer> make_server(const std::string& operation) {
        kube::TemporaryServer wanted;
        wanted.ns = instance_.ns;
        wanted.operation = operation;
        wanted.snapshot = copy_.snapshot;
        wanted.size = copy_.size;
        wanted.storage_class = copy_.storage_class;
        wanted.container = copy_.container;
        wanted.image = copy_.note.image;
        wanted.mount_path = copy_.note.mount_path;
        wanted.sub_path = copy_.note.sub_path;
        wanted.settings = settings();
        return std::make_unique<TemporaryServer>(context_, std::move(wanted), copy_.pod, program_of(copy_.note));
    }

    Secret settings() const {
        std::string text = fmt::format("dir {}\nsave \"\"\nappendonly {}\nrepl-diskless-sync yes\n"
                                       "repl-diskless-sync-delay 0\n",
                                       redis::config_word(copy_.note.directory),
                                       copy_.note.aof.value_or(false) ? "yes" : "no");
        const auto add = [&](std::string_view name, const std::string& value) {
            if (!value.empty()) text += fmt::format("{} {}\n", name, redis::config_word(value));
        };
        add("dbfilename", copy_.note.rdb_name);
        add("appendfilename", copy_.note.aof_name);
        add("appenddirname", copy_.note.aof_folder);
        add("databases", copy_.note.databases);
        return Secret(std::move(text));
    }

    Result<backup::Named> receive(TemporaryServer& server, const std::string& folder) {
        const fleet::Call call{&server.node(), redis::node_view_requests()};
        const fleet::Outcome outcome = std::move(server.fleet().exec({&call, 1}, Deadline::after(fetch_round)).front());
        TRY(outcome.replies);
        topology::NodePicture shown;
        shown.name = server.node().name;
        TRY_ASSIGN(shown.view, redis::parse_node_view(*outcome.replies));
        const BackupSource source{&server.node(), &shown, "the temporary server"};
        backup::Manifest manifest = begin_manifest(context_, instance_, backup::new_id());
        manifest.file = backup::file_stem(manifest) + ".rdb";
        TRY_ASSIGN(backup::AtomicFile file, backup::AtomicFile::create(folder, manifest.file));
        fleet::Snapshot stream = server.fleet().snapshot(server.node(), {Deadline::never(), next_byte_in});
        TRY(receive_rdb(context_, source, stream, fleet::SnapshotOf::rdb, file, manifest));
        TRY(file.keep());
        TRY(see_that_it_has_them(manifest));
        return backup::Named{file.path(), manifest};
    }

  private:
    // A server that finds no file where it looks for one starts empty, and says nothing.
    Result<void> see_that_it_has_them(const backup::Manifest& manifest) {
        const auto then = count_keys(copy_.note);
        if (!manifest.keys) return {};
        uint64_t has = 0;
        for (const auto& [number, database] : *manifest.keys) has += database.keys;
        if (has == 0 && then.value_or(1) > 0)
            return fail(Error{ErrorCode::refused, fmt::format("the copy of {} is empty", copy_.snapshot),
                              then ? fmt::format("there were {} keys when it was made", *then)
                                   : fmt::format("{} has no data", printable(copy_.note.directory)),
                              Hint("snapshot list"), "EMPTY_COPY"});
        if (then && static_cast<int64_t>(has) < *then)
            context_.messages().note(fmt::format(
                "the copy has {} keys; there were {} when the snapshot was made, and keys expire", has, *then));
        return {};
    }

    Context& context_;
    const fleet::Instance& instance_;
    const SnapshotCopy& copy_;
};

}  // namespace

std::string program_of(const SnapshotNote& note) {
    return note.server == "valkey" ? "valkey-server" : "redis-server";
}

std::unique_ptr<TemporaryServer> server_for_snapshot(Context& context, const fleet::Instance& instance,
                                                     const SnapshotCopy& copy, const std::string& operation) {
    return Fetching(context, instance, copy).make_server(operation);
}

Result<backup::Named> fetch_snapshot(Context& context, const fleet::Instance& instance, const SnapshotCopy& copy,
                                     TemporaryServer& server, const std::string& folder) {
    return Fetching(context, instance, copy).receive(server, folder);
}

}  // namespace redisctl
