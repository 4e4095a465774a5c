#include "backup/recording/flush_bursts.h"
#include "backup_store/catalog.h"
#include "base/json_values.h"
#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "net/endpoint.h"
#include "session/context.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <vector>

namespace redisctl {

namespace {

struct BackupListOptions {
    std::string dir, instance;
};

std::string listed_contents(const backup::Manifest& manifest) {
    const bool is_recording = manifest.aof && manifest.aof->version >= backup::recording_version;
    if (is_recording) return fmt::format("{} (to {})", manifest.contents(), manifest.aof->time);
    const char* safety = manifest.safety ? " (safety)" : "";
    const char* scan = manifest.scan ? " (not one instant)" : "";
    return manifest.contents() + safety + scan;
}

// This command has no target flags, so the manifest supplies them.
Hint with_recorded_target(const Hint& hint, const backup::Manifest& manifest, const Globals& globals) {
    if (manifest.ns.empty()) {
        // Unlike an address, a name from config.yaml also supplies the password and the other hosts.
        if (std::ranges::count(globals.known_systems, manifest.instance) > 0)
            return hint.with("--instance", manifest.instance);
        const bool is_address =
            manifest.instance.find(':') != std::string::npos || net::is_socket_path(manifest.instance);
        return hint.with("--host", is_address ? manifest.instance : manifest.node);
    }
    const bool has_context = !manifest.context.empty() && manifest.context != "in-cluster";
    const Hint in_cluster = has_context ? hint.with("--context", manifest.context) : hint;
    return in_cluster.with("-n", manifest.ns, "--instance", manifest.instance);
}

Finding flush_finding(const backup::Manifest& manifest, const std::vector<backup::Flush>& burst,
                      const Globals& globals) {
    const backup::Flush& flush = burst.front();
    Hint restore("restore aof", manifest.id, "--before-flush", flush.number, "--only-missing");
    std::string command = printable(flush.command);
    if (flush.command == "FLUSHDB") {
        restore = restore.with("--db", flush.database);
        command += fmt::format(" of db{}", flush.database);
    }
    if (manifest.encrypted) restore = restore.with("--passphrase-file", "FILE");
    std::string message = fmt::format("{} was recorded at {}", command, printable(flush.time));
    if (burst.size() > 1) {
        const std::vector<backup::Flush>& listed = manifest.aof->flushes;
        const char* bound = listed.back().number > std::ssize(listed) ? "at least " : "";
        message =
            fmt::format("{} was recorded {}{} times, from {} (flush {}) to {} (flush {})", command, bound, burst.size(),
                        printable(flush.time), flush.number, printable(burst.back().time), burst.back().number);
    }
    std::string hint = with_recorded_target(restore, manifest, globals);
    // A restore would mix the keys of both databases.
    if (flush.command == "SWAPDB") hint = "no key was deleted; to undo a SWAPDB, send the same command again";
    return {"FLUSH_RECORDED", Severity::info, manifest.full_name(), "", message, hint};
}

void add_flush_findings(output::Document& document, const backup::Manifest& manifest, const Globals& globals) {
    if (!manifest.aof) return;
    for (const std::vector<backup::Flush>& burst : backup::flush_bursts(manifest.aof->flushes))
        document.add_finding(flush_finding(manifest, burst, globals));
}

Result<ExitCode> run(Context& context, const BackupListOptions& options) {
    TRY_ASSIGN(const backup::Catalog catalog, backup::read_catalog(context, options.dir));
    output::Document document("BackupList", "");
    output::Table table{"",
                        {{"INSTANCE"},
                         {"TIME", output::Show::if_room},
                         {"CONTENTS"},
                         {"NODE", output::Show::if_room},
                         {"KEYS"},
                         {"SIZE"},
                         {"STATE"},
                         {"ID"}},
                        {}};
    bool bad = false;
    for (const backup::CatalogEntry& backup : catalog.backups) {
        const backup::Manifest& manifest = backup.manifest;
        const bool has_name = manifest.instance == options.instance || manifest.full_name() == options.instance;
        if (!options.instance.empty() && !has_name) continue;
        const std::string_view state = backup.state;
        bad = bad || state != "ok";
        Json item = backup::to_json(manifest);
        item["path"] = backup.path;
        item["manifest"] = backup.manifest_path;
        item["state"] = state;
        document.add_item(std::move(item));
        document.add_name(backup.path);
        add_flush_findings(document, manifest, context.globals());
        table.rows.push_back({manifest.full_name(),
                              manifest.time,
                              listed_contents(manifest),
                              manifest.node,
                              manifest.keys ? std::to_string(manifest.total_keys()) : std::string(),
                              human_bytes(manifest.total_bytes()),
                              {std::string(state), state == "ok" ? output::Tone::good : output::Tone::bad},
                              manifest.id});
    }
    document.add_table(std::move(table));
    for (const auto& [name, error] : catalog.unreadable) document.add_error({"", "", error});
    for (const auto& [name, file] : catalog.files)
        if (storage::is_unfinished(name))
            document.add_finding({"BACKUP_UNFINISHED", Severity::info, "", "",
                                  fmt::format("{} belongs to a backup that is still running or was killed", name),
                                  "if no backup is running, you can delete the file"});
    document.set_if_empty(fmt::format("{} has no backup{}", printable(catalog.directory),
                                      options.instance.empty() ? "" : " of " + printable(options.instance)));
    TRY(context.output().print(document));
    if (bad) return ExitCode::bad_answer;
    return catalog.unreadable.empty() ? ExitCode::ok : ExitCode::partial;
}

}  // namespace

void bind_backup_list(Spec& spec) {
    auto options = std::make_shared<BackupListOptions>();
    spec.options = {backup_folder_option(options->dir),
                    {"--instance", "INSTANCE", "Show only backups of this instance", &options->instance}};
    spec.examples = {"redisctl backup list --dir /var/backups/redis", "redisctl backup list --instance redis --json"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
