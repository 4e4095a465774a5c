#include "backup/aof_save.h"
#include "backup/backup_save.h"
#include "backup/backup_source.h"
#include "backup/backup_writer.h"
#include "base/text.h"
#include "commands/flags.h"
#include "session/command.h"
#include "session/look.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <memory>
#include <optional>

namespace redisctl {

namespace {

struct BackupAofOptions {
    std::string dir, from, retain, idle, lasting;
};

Result<ExitCode> run(Context& context, const BackupAofOptions& options) {
    TRY_ASSIGN(const int64_t retain, number_flag("--retain", options.retain, 1, 0));
    fleet::Waiting waiting = SaveSettings{}.waiting;
    std::optional<Millis> duration;
    TRY(read_duration(options.idle, waiting.idle));
    TRY(read_duration(options.lasting, duration));
    if (context.globals().timeout) waiting.end = Deadline::after(*context.globals().timeout);
    const std::string dir = options.dir.empty() ? "." : options.dir;

    TRY_ASSIGN(const Look seen, look_at_one(context, "backup aof works on one at a time"));
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, {}, context.globals().nodes));
    const fleet::Instance& instance = seen.found.inventory.instances.front();
    const topology::Picture& picture = seen.pictures.front();
    TRY_ASSIGN(const BackupSource source,
               choose_source(instance, picture, wanted, !context.globals().nodes.empty(), backup_from(options.from)));
    TRY_ASSIGN(backup::BackupWriter writer,
               backup::BackupWriter::begin(dir, begin_manifest(context, instance, backup::new_id())));
    TRY_ASSIGN(const std::optional<Error> broke,
               add_aof(context, instance, picture, source, waiting, duration, writer));
    // A backup that ended early must not replace an older one.
    TRY_ASSIGN(Saved done, finish_backup(writer, broke ? 0 : static_cast<size_t>(retain)));
    done.why = source.why;

    const backup::Manifest& manifest = done.manifest;
    output::Document document("Backup", context.kube_context());
    document.add_item(item_of(done));
    const std::string folder = dir + "/" + backup::aof_folder_name(manifest);
    document.add_name(folder);
    output::Table table{
        "", {{"INSTANCE"}, {"NODE"}, {"ROLE"}, {"COMMANDS"}, {"UP TO"}, {"SIZE"}, {"ENDED"}, {"FOLDER"}}, {}};
    table.rows.push_back({instance.full_name(), manifest.node, manifest.role, manifest.aof->commands,
                          fmt::format("{}, {}", manifest.aof->offset, manifest.aof->time),
                          human_bytes(manifest.total_bytes()), manifest.aof->ended, folder});
    document.add_table(std::move(table));
    if (broke) document.add_error({instance.full_name(), manifest.node, *broke});
    if (done.not_deleted) document.add_error({instance.full_name(), "", *done.not_deleted});
    TRY(context.output().print(document));
    return broke || done.not_deleted ? ExitCode::partial : ExitCode::ok;
}

void bind_backup_aof(Spec& spec) {
    auto options = std::make_shared<BackupAofOptions>();
    spec.options = {
        backup_folder_option(options->dir),
        {"--for", "DURATION",
         "Record writes with their times for this long, or until Ctrl-C (default: until caught up with the master)",
         &options->lasting},
        backup_source_option(options->from),
        {"--retain", "N", "Then keep the newest N AOFs of the instance in the folder, and delete older ones",
         &options->retain},
        {"--idle-timeout", "DURATION", "Give up if no data arrives for this long (default: 60s)", &options->idle}};
    spec.examples = {"redisctl backup aof --dir /var/backups/redis --retain 7",
                     "redisctl backup aof --instance redis --for 1h --dir /var/backups/redis",
                     "redisctl backup aof --host db1:6379"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace

extern const Command backup_aof_command{
    "backup aof", Group::look, "Back up the data plus all later writes as an AOF that redis-server can load",
    Uses::target, {},          bind_backup_aof,
    "Backup"};

}  // namespace redisctl
