#include "backup/backup_part.h"
#include "backup/reapply.h"
#include "backup/redact_objects.h"
#include "backup_store/find.h"
#include "base/json_parse.h"
#include "base/reasons.h"
#include "base/text.h"
#include "commands/command.h"
#include "commands/flags.h"
#include "session/context.h"
#include "storage/file.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <memory>
#include <utility>

namespace redisctl {

namespace {

using backup::Named;
using backup::Part;

struct BackupShowOptions {
    std::vector<std::string> backup, part;
    std::string dir, passphrase_file, into;
};

struct FoundPart {
    Named backup;
    Part part;
    std::vector<Part> segments = {};  // further files of the same part
};

Result<FoundPart> find_part(const std::vector<Named>& named, const BackupShowOptions& options) {
    const std::string& wanted = options.part.front();
    std::vector<FoundPart> found;
    std::string names, previous;
    for (const Named& one : named) {
        TRY(one.readable());
        if (!one.manifest_error.empty())
            return fail(Error{ErrorCode::io, "the backup is damaged", one.manifest_error, {}, reasons::damaged});
        for (const Part& part : one.manifest ? one.manifest->files() : std::vector<Part>{{"rdb", "rdb", {}, 0, {}}}) {
            const bool is_next_segment =
                std::exchange(previous, part.name) == part.name && part.kind == backup::aof_kind;
            if (!is_next_segment) names += (names.empty() ? "" : ", ") + part.name;
            if (is_next_segment && part.name == wanted)
                found.back().segments.push_back(part);
            else if (part.name == wanted || part.file == wanted)
                found.push_back({one, part});
        }
    }
    if (found.size() == 1) return std::move(found.front());
    if (!found.empty())
        return fail(
            ErrorCode::not_found, fmt::format("{} backups contain the part '{}'", found.size(), printable(wanted)),
            "they belong to different instances", "select one by its manifest file: " + Hint("backup list", "--json"));
    return fail(ErrorCode::not_found,
                fmt::format("backup {} has no part '{}'", printable(options.backup.front()), printable(wanted)),
                "available parts: " + names);
}

// Data of any size is streamed, so only the exit code tells whether it was undamaged.
Result<void> stream_part(Context& context, const FoundPart& found) {
    if (found.part.kind == "rdb" && context.output().settings().out.tty)
        return fail(ErrorCode::usage, "stdout is a terminal", "an RDB is binary",
                    "redirect stdout to a file or a pipe");
    const storage::Consumer print = [&](std::string_view bytes) { return context.output().write(bytes); };
    if (found.backup.manifest) {
        TRY(backup::read_part(found.backup, found.part, print));
        for (const Part& segment : found.segments) TRY(backup::read_part(found.backup, segment, print));
        return {};
    }
    TRY_ASSIGN(const storage::FileRead file,
               storage::read_file(*found.backup.store, found.backup.path, *found.backup.passphrase, print));
    return file.undecoded ? fail(*file.undecoded) : Result<void>{};
}

Result<std::string> moved(const std::string& text, const FoundPart& found, const std::string& into) {
    nlohmann::json list = parse_json<nlohmann::json>(text);
    if (!list.is_object() || !list.contains("items"))
        return fail(ErrorCode::usage,
                    fmt::format("--into works only for Kubernetes objects, not for {}", found.part.name));
    for (nlohmann::json& object : list["items"]) kube::move_to_namespace(object, found.backup.manifest->ns, into);
    return list.dump(2, ' ', true, nlohmann::json::error_handler_t::replace) + "\n";
}

Result<void> show_part(Context& context, const BackupShowOptions& options) {
    const std::string_view contents = options.part.front() == "rdb" ? "rdb" : "";
    TRY_ASSIGN(const std::vector<Named> named,
               backup::find_backups(context, options.backup.front(), {options.dir, options.passphrase_file, contents}));
    TRY_ASSIGN(const FoundPart found, find_part(named, options));
    if (found.part.kind == "rdb" || found.part.kind == backup::aof_kind)
        return options.into.empty() ? stream_part(context, found)
                                    : fail(ErrorCode::usage, "--into works only for Kubernetes objects");
    TRY_ASSIGN(std::string text, backup::text_of_part(found.backup, found.part));
    if (!options.into.empty()) {
        TRY_ASSIGN(text, moved(text, found, options.into));
    }
    for (const std::string& object : redacted_objects(text))
        context.output().note(object + " is incomplete: its passwords were omitted; fill them in before you apply it");
    return context.output().write(text);
}

Result<ExitCode> run(Context& context, const BackupShowOptions& options) {
    const Result<void> shown = show_part(context, options);
    if (shown) return ExitCode::ok;
    if (shown.error().reason != reasons::damaged) return fail(shown.error());
    // Use the same exit code as `backup verify`.
    context.output().error(shown.error());
    return ExitCode::bad_answer;
}

}  // namespace

void bind_backup_show(Spec& spec) {
    auto options = std::make_shared<BackupShowOptions>();
    spec.options = {
        backup_folder_option(options->dir),
        decrypt_option(options->passphrase_file),
        {"--into", "NAMESPACE", "Rewrite the objects and their host names to use this namespace", &options->into}};
    spec.positionals = {
        {"BACKUP", "Backup ID or manifest, 'latest', an RDB file, or - for stdin", &options->backup, true},
        {"PART", "Node, object kind or data file to print: redis-0, secrets, rdb, incr", &options->part, true}};
    spec.examples = {"redisctl backup show 20261122T033000Z-1a2b3c4d redis-0 --dir /var/backups/redis",
                     "redisctl backup show 20261122T033000Z-1a2b3c4d secrets --passphrase-file passphrase",
                     "redisctl backup show latest rdb --dir s3://backups/redis --passphrase-file passphrase"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace redisctl
