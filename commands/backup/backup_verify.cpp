#include "backup_store/aof_copy.h"
#include "backup_store/aof_set.h"
#include "backup_store/catalog.h"
#include "backup_store/check.h"
#include "backup_store/find.h"
#include "backup_store/scan_warnings.h"
#include "base/interrupt.h"
#include "base/text.h"
#include "commands/backup/restore_flags.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "report/fields.h"
#include "restore/backup_file.h"
#include "restore/server_program.h"
#include "session/context.h"

#include <memory>
#include <optional>
#include <set>
#include <utility>

namespace redisctl {

namespace {

using backup::Named;

struct BackupVerifyOptions {
    std::vector<std::string> what;
    std::string dir, passphrase_file, server;
};

bool is_backup_directory(Context& context, const std::string& what) {
    const std::string name = storage::name_of(what.ends_with('/') ? storage::directory_of(what) : what);
    if (name.ends_with(".aof") || what == "latest" || backup::is_aof_of_server(what)) return false;
    if (storage::is_url(what) && !backup::id_in(name).empty() && name.find('.') != std::string::npos) return false;
    // In a bucket, a prefix without objects is an empty listing.
    const auto store = backup::open_storage(context, what);
    const auto entries = store ? (*store)->list(what) : fail(store.error());
    if (!storage::is_url(what)) return entries.has_value();
    return !entries || !entries->empty() || what.ends_with('/') || storage::directory_of(what) == "s3:/";
}

Result<std::vector<Named>> targets_of(Context& context, const BackupVerifyOptions& options) {
    if (options.what.empty() && backup::is_aof_of_server(options.dir))
        return backup::find_backups(context, options.dir, {".", options.passphrase_file});
    if (options.what.empty()) return backup::all_backups(context, {options.dir, options.passphrase_file});
    std::vector<Named> targets;
    for (const std::string& what : options.what) {
        TRY_ASSIGN(const std::vector<Named> found,
                   is_backup_directory(context, what)
                       ? backup::all_backups(context, {what, options.passphrase_file})
                       : backup::find_backups(context, what, {options.dir, options.passphrase_file}));
        targets.insert(targets.end(), found.begin(), found.end());
    }
    return targets;
}

// A server's own AOF has no hashes, so only its base and the syntax of its commands can be checked.
Result<backup::Checked> check_aof_of_server(const Named& target) {
    TRY_ASSIGN(backup::AofSet set, backup::aof_set(target));
    const Result<backup::AofContents> read = backup::verify(set).and_then([&] { return backup::scan_aof(set); });
    if (!read && read.error().code != ErrorCode::refused) return fail(read.error());
    backup::Check commands{"commands", changes::verdict_if(read && !read->is_truncated)};
    if (!read)
        commands.value = read.error().cause;
    else if (read->is_truncated)
        commands.value = "it ends in the middle of a command or transaction; `restore aof --truncated` accepts that";
    else
        commands.value = counted(read->commands, "command") + ", all complete; there is no manifest to compare with";
    if (!read) commands.hint = read.error().hint;
    backup::Checked checked;
    checked.checks = {commands};
    return checked;
}

Result<backup::Checked> check(Context& context, const Named& target, const std::string& server) {
    if (!target.manifest && target.manifest_error.empty() && backup::is_aof_of_server(target.path))
        return check_aof_of_server(target);
    backup::Checked checked;
    if (!target.manifest || target.manifest->has_rdb()) {
        TRY_ASSIGN(checked, backup::check_rdb(target));
        TRY(check_by_server(context, target, server, checked));
    }
    if (!target.manifest) return checked;
    TRY_ASSIGN(const std::vector<backup::Check> parts, backup::check_parts(target));
    checked.checks.insert(checked.checks.end(), parts.begin(), parts.end());
    return checked;
}

// An undamaged AOF can still not be restored on a machine without a suitable server.
void add_server_findings(Context& context, const std::vector<Named>& targets, const std::string& server,
                         output::Document& document) {
    std::set<std::pair<std::string, std::string>> releases;
    for (const Named& target : targets) {
        if (!target.manifest || !target.manifest->aof) continue;
        const backup::Manifest& manifest = *target.manifest;
        if (!releases.emplace(manifest.server, manifest.server_version).second) continue;
        const auto warning =
            missing_server_warning(context.environment(), server, {manifest.server, manifest.server_version});
        if (warning)
            document.add_finding({"NO_LOCAL_SERVER", Severity::warning, manifest.full_name(), "",
                                  warning->message + ": " + warning->cause, warning->hint});
    }
}

void backup_check_fields(Fields& out, const backup::Check& check) {
    const bool is_known = check.verdict != changes::Verdict::unknown;
    output::Cell verdict("no", output::Tone::bad);
    if (check.is_ok()) verdict = {"yes", output::Tone::good};
    if (!is_known) verdict = {"unknown", output::Tone::warn};
    out.one_of("check", check.name,
               {"manifest", "size", "sha256", "rdb", "checksum", "keys", "part", "commands", "complete", "read"})
        .column("CHECK");
    out.add("ok", known_if(is_known, check.is_ok()), "null if it could not be checked").column("OK", verdict);
    out.add("says", check.value).column("DETAILS");
}

void verification_fields(Fields& out, const std::string& path, const backup::Manifest& manifest,
                         const std::vector<backup::Check>& checks, std::optional<bool> whole) {
    out.add("path", path);
    out.text_or_null("id", manifest.id, "null without a manifest");
    out.text_or_null("instance", manifest.instance);
    out.text_or_null("namespace", manifest.ns);
    out.add("whole", whole, "true if no check failed; null if the backup could not be read");
    out.list("checks", backup_check_fields, checks);
}

Result<ExitCode> run(Context& context, const BackupVerifyOptions& options) {
    // Verification can take a long time, so handle Ctrl-C and report the interruption.
    interrupt::install();
    TRY_ASSIGN(const std::vector<Named> targets, targets_of(context, options));
    output::Document document("BackupCheck", "");
    bool any_damaged = false, any_unread = false;
    for (const Named& target : targets) {
        const Result<backup::Checked> result = check(context, target, options.server);
        backup::Checked checked = result.value_or(backup::Checked{});
        std::optional<bool> whole = checked.whole();
        if (!result) {
            // One backup that cannot be read must not hide the state of the others.
            const Error& error = result.error();
            const bool is_missing = error.code == ErrorCode::not_found;
            const bool is_only_one = targets.size() == 1 && (!options.what.empty() || !is_missing);
            if (is_only_one || error.code == ErrorCode::interrupted || error.code == ErrorCode::usage)
                return fail(error);
            whole = is_missing ? std::optional(false) : std::nullopt;
            checked.checks = {
                {is_missing ? "rdb" : "read", changes::verdict_if(whole), "", error.message + ": " + error.cause}};
        }
        any_damaged = any_damaged || whole == false;
        any_unread = any_unread || !whole.has_value();
        document.add_item(
            fields_of(verification_fields, target.path, or_empty(target.manifest), checked.checks, whole).json);
        document.add_name(target.path);
        const auto scan = backup::scan_of(target.manifest, or_empty(checked.facts));
        for (const Finding& finding : backup::scan_findings(scan, target.path, or_empty(target.manifest).full_name()))
            document.add_finding(finding);
        document.add_table(tabulate(target.path, backup_check_fields, checked.checks));
    }
    add_server_findings(context, targets, options.server, document);
    TRY(context.output().print(document));
    if (any_damaged) return ExitCode::bad_answer;
    return any_unread ? ExitCode::partial : ExitCode::ok;
}

}  // namespace

void bind_backup_verify(Spec& spec) {
    auto options = std::make_shared<BackupVerifyOptions>();
    spec.options = {backup_folder_option(options->dir), decrypt_option(options->passphrase_file),
                    server_option(options->server)};
    spec.positionals = {{"BACKUP", "ID, 'latest', RDB, AOF, manifest, directory, or - (default: all in --dir)",
                         &options->what, false, true}};
    spec.examples = {"redisctl backup verify dump.rdb", "redisctl backup verify --dir s3://backups/redis",
                     "redisctl backup verify 20261122T033000Z-1a2b3c4d --dir /var/backups/redis --json"};
    spec.documents = {{"BackupCheck", {schema_of<verification_fields>}}};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
