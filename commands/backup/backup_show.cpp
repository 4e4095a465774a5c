#include "backup/backup_part.h"
#include "backup/find.h"
#include "backup/reapply.h"
#include "backup/redact_objects.h"
#include "base/reasons.h"
#include "base/text.h"
#include "commands/flags.h"
#include "session/command.h"
#include "session/context.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <memory>
#include <optional>

namespace redisctl {

namespace {

using backup::Named;
using backup::Part;

struct BackupShowOptions {
    std::vector<std::string> backup, part;
    std::string dir, passphrase_file, into;
};

struct FoundPart {
    std::string folder, ns;
    Part part;
};

// By its name, where several instances of one run have none of the same.
Result<FoundPart> find_part(const BackupShowOptions& options) {
    const std::string& wanted = options.part.front();
    TRY_ASSIGN(const std::vector<Named> named,
               backup::find_backups(options.backup.front(), options.dir.empty() ? "." : options.dir));
    std::optional<FoundPart> found;
    std::string names;
    for (const Named& one : named) {
        if (!one.manifest) continue;
        for (const Part& part : one.manifest->parts) {
            if (part.kind == backup::aof_kind) continue;  // nothing to print, and of any length
            names += (names.empty() ? "" : ", ") + part.name;
            if (part.name == wanted || part.file == wanted) found = FoundPart{one.folder(), one.manifest->ns, part};
        }
    }
    if (found) return std::move(*found);
    return fail(ErrorCode::not_found,
                fmt::format("backup {} has no part '{}'", printable(options.backup.front()), printable(wanted)),
                names.empty() ? "it has no parts" : "its parts: " + names);
}

Result<std::string> moved(const std::string& text, const FoundPart& found, const std::string& into) {
    nlohmann::json list = nlohmann::json::parse(text, nullptr, false);
    if (!list.is_object() || !list.contains("items"))
        return fail(ErrorCode::usage,
                    fmt::format("--into works only for Kubernetes objects, not for {}", found.part.name));
    for (nlohmann::json& object : list["items"]) kube::move_to_namespace(object, found.ns, into);
    return list.dump(2, ' ', true, nlohmann::json::error_handler_t::replace) + "\n";
}

Result<ExitCode> run(Context& context, const BackupShowOptions& options) {
    TRY_ASSIGN(const FoundPart found, find_part(options));
    Result<std::string> text = text_of_part(found.folder, found.part, options.passphrase_file);
    // As backup verify answers.
    if (!text && text.error().reason == reasons::damaged) {
        context.output().error(text.error());
        return ExitCode::bad_answer;
    }
    TRY(text);
    if (!options.into.empty()) {
        TRY_ASSIGN(*text, moved(*text, found, options.into));
    }
    for (const std::string& object : redacted_objects(*text))
        context.output().note(object + " is incomplete: its passwords were left out; fill them in before you apply it");
    TRY(context.output().write(*text));
    return ExitCode::ok;
}

void bind_backup_show(Spec& spec) {
    auto options = std::make_shared<BackupShowOptions>();
    spec.options = {{"--dir", "FOLDER", "Folder with the backup (default: current folder)", &options->dir, {}, "file"},
                    decrypt_option(options->passphrase_file),
                    {"--into", "NAMESPACE", "Change the objects to another namespace, including host names in them",
                     &options->into}};
    spec.positionals = {{"BACKUP", "ID or manifest of a backup", &options->backup, true, false, "file"},
                        {"PART", "Node or kind of objects: redis-0, secrets", &options->part, true, false}};
    spec.examples = {
        "redisctl backup show 20261122T033000Z-1a2b3c4d redis-0 --dir /var/backups/redis",
        "redisctl backup show 20261122T033000Z-1a2b3c4d secrets --passphrase-file passphrase"};
    spec.run = [options](Context& context) { return run(context, *options); };
}

}  // namespace

extern const Command backup_show_command{
    "backup show", Group::look, "Print one part of a backup as it was saved, decrypted if needed",
    Uses::nothing, {},          bind_backup_show};

}  // namespace redisctl
