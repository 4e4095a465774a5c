#include "backup_store/backup_receive.h"
#include "backup_store/backup_save.h"
#include "backup_store/backup_source.h"
#include "backup_store/manifest.h"
#include "backup_store/scan_warnings.h"
#include "base/text.h"
#include "commands/backup/save_flags.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "observe/observe.h"
#include "report/answer.h"
#include "storage/file.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <optional>

namespace redisctl {

namespace {

using backup::Manifest;

struct BackupRdbOptions {
    SaveFlags save;
    bool to_stdout = false;
};

class BackupRdb {
  public:
    BackupRdb(Context& context, const BackupRdbOptions& options) : context_(context), options_(options) {}

    Result<ExitCode> run() {
        if (options_.to_stdout) return stream();
        TRY_ASSIGN(settings_, save_settings(context_, options_.save));
        TRY_ASSIGN(const Observation seen, observe::observe(context_, {}));
        TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, {}, context_.globals().nodes));
        return settings_.dry_run ? show_plan(seen, wanted) : back_up_all(seen, wanted);
    }

  private:
    // The data is all that goes to stdout, so there is no manifest and no document.
    Result<ExitCode> stream() {
        const SaveFlags& flags = options_.save;
        const output::Settings& output = context_.output().settings();
        if (!flags.dir.empty() || flags.retain || flags.retain_for || flags.dry_run ||
            output.format != output::Format::table)
            return fail(ErrorCode::usage,
                        "--stdout cannot be used with --dir, --retain, --retain-for, --dry-run or an output format");
        if (output.out.tty)
            return fail(ErrorCode::usage, "stdout is a terminal", "an RDB is binary",
                        "redirect stdout to a file or a pipe");
        TRY_ASSIGN(settings_, save_settings(context_, flags));
        TRY_ASSIGN(const Observation seen, observe::observe(context_, {.scope = observe::Scope::one}));
        TRY_ASSIGN(const NodeNames wanted, NodeNames::among(seen.found, {}, context_.globals().nodes));
        TRY_ASSIGN(const BackupSource source, source_of(seen, 0, wanted));
        note_of_source(context_, seen.state(), source);
        storage::FileWriter file(storage::standard_output(), settings_.encodings.data);
        Manifest manifest;
        TRY(copy_data(context_, source, settings_.waiting, file, manifest));
        for (const Error& warning : backup::scan_warnings(manifest.scan, "the backup"))
            context_.messages().warn(warning);
        context_.output().note(fmt::format("wrote {} from {} to stdout, sha256 {}", human_bytes(manifest.bytes),
                                           printable(manifest.node), manifest.sha256));
        if (manifest.not_restorable.empty()) return ExitCode::ok;
        context_.output().error(
            {ErrorCode::conflict, "the backup may not be restorable", manifest.not_restorable, {}, {}});
        return ExitCode::partial;
    }

    bool asked(const InstanceState& state, const NodeNames& wanted) const {
        return std::any_of(state.nodes.begin(), state.nodes.end(),
                           [&](const fleet::Node& node) { return wanted.has(node); });
    }

    Result<BackupSource> source_of(const Observation& seen, size_t i, const NodeNames& wanted) const {
        return choose_source(seen.instances[i], wanted, !context_.globals().nodes.empty(),
                             backup_from(options_.save.from));
    }

    Result<ExitCode> show_plan(const Observation& seen, const NodeNames& wanted) {
        std::vector<Saved> plans;
        std::vector<output::ErrorItem> errors;
        Answered answered;
        for (size_t i = 0; i < seen.instances.size(); i++) {
            const InstanceState& state = seen.instances[i];
            if (!asked(state, wanted)) continue;
            const Result<BackupSource> source = source_of(seen, i, wanted);
            answered.count(source ? std::nullopt : std::optional(source.error()));
            if (!source) {
                errors.push_back({state.full_name(), "", source.error()});
                continue;
            }
            TRY_ASSIGN(plans.emplace_back(), save_rdb(context_, state, *source, settings_));
        }
        TRY(print_backup_plans(context_, plans, errors));
        return plans.empty() && !errors.empty() ? exit_of(errors.front().error) : shown(answered);
    }

    Result<ExitCode> back_up_all(const Observation& seen, const NodeNames& wanted) {
        output::Document document("Backup", context_.kube_context());
        output::Table table{"", {{"INSTANCE"}, {"NODE"}, {"ROLE"}, {"KEYS"}, {"SIZE"}, {"TOOK"}, {"FILE"}}, {}};
        size_t done = 0;
        std::vector<std::string> deleted;
        std::optional<Error> first;
        for (size_t i = 0; i < seen.instances.size(); i++) {
            const InstanceState& state = seen.instances[i];
            if (!asked(state, wanted)) continue;
            const Result<BackupSource> source = source_of(seen, i, wanted);
            const Result<Saved> made = source ? save_rdb(context_, state, *source, settings_) : fail(source.error());
            if (!made) {
                const bool stopped = made.error().code == ErrorCode::interrupted;
                // Backups that finished before the interruption are still reported.
                if (seen.instances.size() == 1 || (stopped && done == 0)) return fail(made.error());
                if (!first) first = made.error();
                document.add_error({state.full_name(), source ? source->node->name : "", made.error()});
                if (stopped) break;
                continue;
            }
            done++;
            if (!first) first = made->not_deleted;
            deleted.insert(deleted.end(), made->deleted.begin(), made->deleted.end());
            add(*made, document, table);
        }
        if (done > 0) document.add_table(std::move(table));
        add_path_table(document, "DELETED", deleted);
        TRY(context_.output().print(document));
        if (!first) return ExitCode::ok;
        return done > 0 ? ExitCode::partial : exit_of(*first);
    }

    static ExitCode exit_of(const Error& error) {
        switch (error.code) {
            case ErrorCode::refused:
            case ErrorCode::conflict:
                return ExitCode::refused;
            case ErrorCode::unauthenticated:
            case ErrorCode::forbidden:
                return ExitCode::not_permitted;
            case ErrorCode::not_found:
                return ExitCode::not_found;
            case ErrorCode::io:
                return ExitCode::output;
            default:
                return ExitCode::unreachable;
        }
    }

    static void add(const Saved& done, output::Document& document, output::Table& table) {
        const Manifest& manifest = done.manifest;
        add_saved(document, done);
        document.add_name(done.path);
        if (!manifest.not_counted.empty())
            document.add_finding({"BACKUP_NOT_COUNTED", Severity::info, manifest.full_name(), manifest.node,
                                  "keys were not counted: " + manifest.not_counted, ""});
        if (manifest.checksum != "good")
            document.add_finding(
                {"BACKUP_NO_CHECKSUM", Severity::warning, manifest.full_name(), manifest.node,
                 "the server writes no checksum into its RDB, so only the sha256 in the manifest protects the file",
                 "set rdbchecksum yes in redis.conf and restart the server"});
        table.rows.push_back({manifest.full_name(), manifest.node, manifest.role,
                              manifest.keys ? std::to_string(manifest.total_keys()) : std::string(),
                              human_bytes(manifest.bytes),
                              fmt::format("{:.1f}s", static_cast<double>(manifest.took_ms) / 1000), done.path});
    }

    Context& context_;
    const BackupRdbOptions& options_;
    SaveSettings settings_;
};

}  // namespace

void bind_backup_rdb(Spec& spec) {
    auto options = std::make_shared<BackupRdbOptions>();
    spec.options = save_options(options->save);
    spec.options.push_back({"--stdout", "", "Write the RDB to stdout instead of a directory", &options->to_stdout});
    spec.options.push_back(backup_source_option(options->save.from));
    spec.options.push_back(idle_timeout_option(options->save));
    spec.description =
        "Streams an RDB as a replica would, and stores it with a checksum in a directory or in S3.\n"
        "restore rdb writes its keys back to a running master.";
    spec.examples = {"redisctl backup rdb --dir /var/backups/redis --retain 7",
                     "redisctl backup rdb --instance redis --source master",
                     "redisctl backup rdb -A --dir /var/backups/redis --json",
                     "redisctl backup rdb --dir s3://backups/redis --compress --retain 7 --retain-for 30d",
                     "redisctl backup rdb --host db1:6379 --stdout"};
    spec.obeys_node = true;
    spec.run = [options](Context& context) { return BackupRdb(context, *options).run(); };
}

}  // namespace redisctl
