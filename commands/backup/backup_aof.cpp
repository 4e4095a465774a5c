#include "backup/aof_save.h"
#include "backup/backup_save.h"
#include "backup/backup_source.h"
#include "backup/backup_writer.h"
#include "base/text.h"
#include "commands/backup/save_flags.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "session/look.h"

#include <fmt/core.h>

#include <memory>
#include <optional>

namespace redisctl {

namespace {

struct BackupAofOptions {
    SaveFlags save;
    std::optional<Millis> duration;
};

Result<ExitCode> run(Context& context, const BackupAofOptions& options) {
    TRY_ASSIGN(const SaveSettings settings, save_settings(context, options.save));
    TRY_ASSIGN(const Look seen, look_at_one(context));
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, {}, context.globals().nodes));
    const fleet::Instance& instance = seen.found.inventory.instances.front();
    const topology::Picture& picture = seen.pictures.front();
    TRY_ASSIGN(const BackupSource source, choose_source(instance, picture, wanted, !context.globals().nodes.empty(),
                                                        backup_from(options.save.from)));
    TRY_ASSIGN(backup::BackupWriter writer, begin_backup(context, instance, settings));
    TRY_ASSIGN(const std::optional<Error> broke,
               add_aof(context, instance, picture, source, settings.waiting, options.duration, writer));
    // A backup that ended early must not replace an older one.
    TRY_ASSIGN(Saved done, finish_backup(writer, broke ? backup::Retention{} : settings.retention));
    done.why = source.why;
    if (settings.dry_run) {
        TRY(print_backup_plans(context, {done}));
        return ExitCode::ok;
    }

    const backup::Manifest& manifest = done.manifest;
    output::Document document("Backup", context.kube_context());
    add_saved(document, done);
    const std::string folder = storage::join(settings.dir, backup::aof_folder_name(manifest));
    document.add_name(folder);
    output::Table table{
        "", {{"INSTANCE"}, {"NODE"}, {"ROLE"}, {"COMMANDS"}, {"UP-TO"}, {"SIZE"}, {"ENDED"}, {"DIRECTORY"}}, {}};
    table.rows.push_back({instance.full_name(), manifest.node, manifest.role, manifest.aof->commands,
                          fmt::format("{}, {}", manifest.aof->offset, manifest.aof->time),
                          human_bytes(manifest.total_bytes()), manifest.aof->ended, folder});
    document.add_table(std::move(table));
    add_path_table(document, "DELETED", done.deleted);
    if (broke) document.add_error({instance.full_name(), manifest.node, *broke});
    TRY(context.output().print(document));
    return broke || done.not_deleted ? ExitCode::partial : ExitCode::ok;
}

}  // namespace

void bind_backup_aof(Spec& spec) {
    auto options = std::make_shared<BackupAofOptions>();
    spec.options = save_options(options->save);
    spec.options.push_back({"--duration,--for", "DURATION",
                            "Record timestamped writes for this long (default: stop once in sync)",
                            &options->duration});
    spec.options.push_back(backup_source_option(options->save.from));
    spec.options.push_back(idle_timeout_option(options->save));
    spec.examples = {"redisctl backup aof --dir /var/backups/redis --retain 7",
                     "redisctl backup aof --instance redis --duration 1h --dir /var/backups/redis",
                     "redisctl backup aof --host db1:6379"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
