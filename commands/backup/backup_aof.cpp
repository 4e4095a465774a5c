#include "backup/aof_save.h"
#include "backup/recording/recorder.h"
#include "backup_store/backup_save.h"
#include "backup_store/backup_source.h"
#include "backup_store/backup_writer.h"
#include "base/interrupt.h"
#include "base/text.h"
#include "commands/backup/save_flags.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "observe/observe.h"
#include "restore/server_program.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <vector>

namespace redisctl {

namespace {

struct BackupAofOptions {
    SaveFlags save;
    std::optional<Millis> duration, segment, new_base;
    size_t buffer_bytes = 0;
    bool follow = false;

    bool records() const { return follow || duration; }
};

Result<RecorderSettings> recorder_settings(const BackupAofOptions& options) {
    if (options.follow && options.duration)
        return fail(ErrorCode::usage, "--follow and --duration cannot be used together");
    if (!options.records() && (options.segment || options.new_base || options.buffer_bytes > 0))
        return fail(ErrorCode::usage, "--segment, --new-base and --buffer need --follow or --duration", {},
                    Hint::again("--follow"));
    RecorderSettings settings{.duration = options.duration, .from = backup_from(options.save.from)};
    settings.segment = options.segment.value_or(settings.segment);
    settings.new_base = options.new_base.value_or(settings.new_base);
    if (options.buffer_bytes > 0) settings.buffer_bytes = options.buffer_bytes;
    if (settings.segment <= Millis(0) || settings.segment > std::chrono::minutes(1))
        return fail(ErrorCode::usage, "--segment must be longer than 0, and at most 1m", {},
                    Hint::again("--segment", "30s"));
    if (settings.new_base < std::chrono::seconds(1))
        return fail(ErrorCode::usage, "--new-base must be at least 1s", {}, Hint::again("--new-base", "6h"));
    if (settings.buffer_bytes < 1u << 20)
        return fail(ErrorCode::usage, "--buffer must be at least 1MiB", {}, Hint::again("--buffer", "1GiB"));
    return settings;
}

Result<ExitCode> print_aof_backups(Context& context, const SaveSettings& settings, const std::vector<Saved>& backups,
                                   const std::optional<Error>& gap) {
    output::Document document("Backup", context.kube_context());
    output::Table table{
        "", {{"INSTANCE"}, {"NODE"}, {"ROLE"}, {"COMMANDS"}, {"UP-TO"}, {"SIZE"}, {"ENDED"}, {"DIRECTORY"}}, {}};
    std::vector<std::string> deleted;
    for (const Saved& done : backups) {
        const backup::Manifest& manifest = done.manifest;
        add_saved(document, done);
        const std::string folder = storage::join(settings.dir, backup::aof_folder_name(manifest));
        document.add_name(folder);
        table.rows.push_back({manifest.full_name(), manifest.node, manifest.role, manifest.aof->commands,
                              fmt::format("{}, {}", manifest.aof->offset, manifest.aof->time),
                              human_bytes(manifest.total_bytes()), manifest.aof->ended, folder});
        deleted.insert(deleted.end(), done.deleted.begin(), done.deleted.end());
    }
    document.add_table(std::move(table));
    add_path_table(document, "DELETED", deleted);
    if (gap) document.add_error({backups.back().manifest.full_name(), backups.back().manifest.node, *gap});
    TRY(context.output().print(document));
    const bool is_partial =
        gap || std::ranges::any_of(backups, [](const Saved& one) { return one.not_deleted.has_value(); });
    return is_partial ? ExitCode::partial : ExitCode::ok;
}

void warn_of_missing_server(Context& context, const redis::NodeView& source) {
    if (const auto warning = missing_server_warning(context.environment(), "", {source.server, source.version}))
        context.messages().warn(*warning);
}

Result<ExitCode> run(Context& context, const BackupAofOptions& options) {
    TRY_ASSIGN(RecorderSettings recorder, recorder_settings(options));
    recorder.on_new_version = [&](const redis::NodeView& source) { warn_of_missing_server(context, source); };
    TRY_ASSIGN(const SaveSettings settings, save_settings(context, options.save));
    if (options.records() && !settings.dry_run) {
        TRY_ASSIGN(const RecorderResult recorded, record_writes(context, settings, recorder));
        return print_aof_backups(context, settings, recorded.recordings, recorded.gap);
    }
    TRY_ASSIGN(const Observation seen, observe::observe(context, {.scope = observe::Scope::one}));
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, {}, context.globals().nodes));
    const InstanceState& state = seen.state();
    TRY_ASSIGN(const BackupSource source,
               choose_source(state, wanted, !context.globals().nodes.empty(), backup_from(options.save.from)));
    if (options.records()) warn_of_missing_server(context, *source.state->view);
    TRY_ASSIGN(backup::BackupWriter writer, begin_backup(context, state, settings));
    TRY_ASSIGN(const std::optional<Error> broke, add_aof(context, state, source, settings.waiting, writer));
    // A backup that ended early must not replace an older one.
    TRY_ASSIGN(Saved done, finish_backup(writer, broke ? backup::Retention{} : settings.retention));
    done.why = source.why;
    if (settings.dry_run) {
        TRY(print_backup_plans(context, {done}));
        return ExitCode::ok;
    }
    TRY_ASSIGN(const ExitCode code, print_aof_backups(context, settings, {done}, broke));
    const bool was_interrupted = code != ExitCode::ok && interrupt::count() > 0;
    return was_interrupted ? interrupt::exit_code(interrupt::signal_number()) : code;
}

}  // namespace

void bind_backup_aof(Spec& spec) {
    auto options = std::make_shared<BackupAofOptions>();
    spec.options = save_options(options->save);
    spec.options.push_back({"--duration,--for", "DURATION",
                            "Record timestamped writes for this long (default: stop once in sync)",
                            &options->duration});
    spec.options.push_back({"--follow", "", "Record timestamped writes until stopped", &options->follow});
    spec.options.push_back(
        {"--segment", "DURATION", "Commit the recorded writes this often (default: 30s)", &options->segment});
    spec.options.push_back(
        {"--new-base", "DURATION", "Start a new recording this often (default: 6h)", &options->new_base});
    spec.options.push_back({"--buffer", "SIZE", "Space in $TMPDIR for writes that are not stored yet (default: 1GiB)",
                            ByteSize{&options->buffer_bytes}});
    spec.options.push_back(backup_source_option(options->save.from));
    spec.options.push_back(idle_timeout_option(options->save));
    spec.examples = {"redisctl backup aof --dir /var/backups/redis --retain 7",
                     "redisctl backup aof --instance redis --duration 1h --dir /var/backups/redis",
                     "redisctl backup aof --follow --dir s3://backups/redis --retain-for 7d",
                     "redisctl backup aof --host db1:6379"};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
