#include "commands/backup/save_flags.h"

#include "backup_store/catalog.h"
#include "backup_store/scan_warnings.h"
#include "base/json_values.h"
#include "runner/read_only.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <memory>
#include <utility>

namespace redisctl {

namespace {

Result<backup::BackupWriter::Encodings> encodings_of(const SaveFlags& flags) {
    backup::BackupWriter::Encodings encodings{{flags.compress}, {flags.compress}};
    if (!flags.encrypt && !flags.with_secrets) {
        if (flags.passphrase_file.empty()) return encodings;
        return fail(ErrorCode::usage, "--passphrase-file works only with --with-secrets or --encrypt",
                    "without one of these flags, nothing is encrypted", Hint::again("--encrypt"));
    }
    if (flags.passphrase_file.empty())
        return fail(ErrorCode::usage,
                    fmt::format("{} needs a passphrase", flags.encrypt ? "--encrypt" : "--with-secrets"),
                    flags.encrypt ? "" : "passwords are saved only in encrypted form",
                    Hint::again("--passphrase-file", "FILE"));
    const auto passphrase = std::make_shared<storage::Passphrase>(flags.passphrase_file);
    TRY(passphrase->new_key(storage::SealVersion::data));
    encodings.settings.passphrase = passphrase;
    if (flags.encrypt) encodings.data.passphrase = passphrase;
    return encodings;
}

void add_scan_findings(output::Document& document, const backup::Manifest& manifest) {
    for (const Finding& finding : backup::scan_findings(manifest.scan, "the backup", manifest.full_name()))
        document.add_finding(finding);
}

void add_missing_parts(output::Document& document, const backup::Manifest& manifest) {
    for (const backup::Missing& missing : manifest.missing)
        document.add_error({manifest.full_name(),
                            "",
                            {ErrorCode::not_found,
                             fmt::format("{} {} is not in the backup", missing.kind, missing.name),
                             missing.why,
                             {},
                             "PART_MISSING"}});
}

}  // namespace

std::vector<Option> save_options(SaveFlags& flags) {
    return {{"--dir", "DIR", "Directory or s3://BUCKET/PREFIX for the backup (default: current directory)", &flags.dir},
            {"--compress", "", "Compress the backup with zstd", &flags.compress},
            {"--encrypt", "", "Encrypt the whole backup except its manifest; needs --passphrase-file", &flags.encrypt},
            {"--passphrase-file", "FILE", "Read the passphrase for encryption from a file", &flags.passphrase_file},
            {"--retain", "N", "Keep the newest N good backups, and delete older ones",
             AtLeast{.minimum = 1, .value = &flags.retain, .example = 7}},
            {"--retain-for", "DURATION", "Delete backups older than this (e.g. 30d), unless --retain keeps them",
             RetentionPeriod{&flags.retain_for}},
            {"--dry-run", "", "Show the plan, and change nothing", &flags.dry_run}};
}

Option idle_timeout_option(SaveFlags& flags) {
    return {"--idle-timeout", "DURATION", "Give up if no data arrives for this long (default: 60s)", &flags.idle};
}

Result<SaveSettings> save_settings(Context& context, const SaveFlags& flags) {
    SaveSettings settings{.dry_run = flags.dry_run};
    if (flags.dir == storage::standard_stream)
        return fail(ErrorCode::usage, "--dir must be a directory, not '-'", {},
                    "to write the data to stdout: " + Hint("backup rdb", "--stdout"));
    if (!flags.dir.empty()) settings.dir = flags.dir;
    TRY(backup::open_storage(context, settings.dir));
    settings.retention.count = static_cast<size_t>(flags.retain.value_or(0));
    settings.retention.age = flags.retain_for;
    if (settings.retention.age == Millis(0))
        return fail(ErrorCode::usage, "--retain-for must be longer than 0", {}, Hint::again("--retain-for", "30d"));
    if (settings.retention.deletes() && !changes::changes_allowed(context.environment())) {
        settings.retention = {};
        context.messages().warn(
            {ErrorCode::refused, "read-only mode: no older backup is deleted", "", "", "READ_ONLY"});
    }
    if (flags.idle) settings.waiting.idle = *flags.idle;
    TRY_ASSIGN(settings.encodings, encodings_of(flags));
    if (context.globals().timeout) settings.waiting.end = Deadline::after(*context.globals().timeout);
    return settings;
}

void add_saved(output::Document& document, const Saved& saved) {
    const backup::Manifest& manifest = saved.manifest;
    nlohmann::ordered_json item = backup::to_json(manifest);
    item["why"] = text_or_null(saved.why);
    item["path"] = saved.path;
    item["manifest"] = saved.manifest_path;
    item["deleted"] = saved.deleted;
    document.add_item(std::move(item));
    add_scan_findings(document, manifest);
    for (const Finding& finding : saved.findings) document.add_finding(finding);
    if (saved.not_deleted) document.add_error({manifest.full_name(), "", *saved.not_deleted});
    add_missing_parts(document, manifest);
}

Result<void> print_backup_plans(Context& context, const std::vector<Saved>& plans,
                                const std::vector<output::ErrorItem>& errors) {
    output::Document document("BackupPlan", context.kube_context());
    output::Table table{"", {{"INSTANCE"}, {"NODE"}, {"ROLE"}, {"WHY"}, {"FILE"}, {"DELETES"}}, {}};
    std::vector<std::string> deletes;
    for (const Saved& plan : plans) {
        const backup::Manifest& manifest = plan.manifest;
        document.add_item({{"instance", manifest.instance},
                           {"namespace", text_or_null(manifest.ns)},
                           {"node", text_or_null(manifest.node)},
                           {"role", text_or_null(manifest.role)},
                           {"why", text_or_null(plan.why)},
                           {"serverVersion", text_or_null(manifest.server_version)},
                           {"path", plan.path},
                           {"deletes", plan.deleted}});
        const std::string prefix = plans.size() > 1 && !manifest.ns.empty() ? manifest.ns + "/" : "";
        document.add_name(manifest.has_rdb() ? prefix + manifest.node : plan.path);
        add_scan_findings(document, manifest);
        for (const Finding& finding : plan.findings) document.add_finding(finding);
        add_missing_parts(document, manifest);
        table.rows.push_back(
            {manifest.full_name(), manifest.node, manifest.role, plan.why, plan.path, plan.deleted.size()});
        deletes.insert(deletes.end(), plan.deleted.begin(), plan.deleted.end());
    }
    for (const output::ErrorItem& error : errors) document.add_error(error);
    document.add_table(std::move(table));
    add_path_table(document, "WOULD DELETE", deletes);
    return context.output().print(document);
}

void add_path_table(output::Document& document, const std::string& heading, const std::vector<std::string>& paths) {
    output::Table table{"", {{heading}}, {}};
    for (const std::string& path : paths) table.rows.push_back({path});
    if (!paths.empty()) document.add_table(std::move(table));
}

}  // namespace redisctl
