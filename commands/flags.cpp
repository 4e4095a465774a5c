#include "commands/flags.h"

#include "base/text.h"
#include "fleet/other_system.h"

#include <fmt/core.h>

namespace redisctl {

namespace {

constexpr int64_t kMostDatabases = 1'000'000;

}  // namespace

Result<int64_t> number_flag(std::string_view flag, const std::string& text, int64_t least, int64_t otherwise) {
    if (text.empty()) return otherwise;
    const auto number = parse_int(text);
    if (!number || *number < least)
        return fail(ErrorCode::usage,
                    fmt::format("{}: '{}' is not a number of at least {}", flag, printable(text), least), {},
                    Hint::again(flag, std::to_string(otherwise)));
    return *number;
}

Result<std::optional<int64_t>> database_flag(std::string_view flag, const std::string& text) {
    if (text.empty()) return std::nullopt;
    const auto number = parse_int(text);
    if (!number || *number < 0 || *number > kMostDatabases)
        return fail(ErrorCode::usage, fmt::format("{}: '{}' is not a valid database number", flag, printable(text)), {},
                    Hint::again(flag, "0"));
    return number;
}

Positional nodes_to_show(std::vector<std::string>& names) {
    return {"NODE", "Nodes to show (default: all)", &names, false, true, "node"};
}

Option backup_folder_option(std::string& dir) {
    return {"--dir", "FOLDER", "Folder with the backups, or s3://BUCKET/PREFIX (default: the current folder)",
            &dir,    {},       "file"};
}

Option backup_source_option(std::string& role) {
    constexpr const char* help =
        "Source: a replica or the master (default: the freshest replica, or the master if no replica is usable)";
    return {"--from", "ROLE", help, &role, {"replica", "master"}};
}

Option decrypt_option(std::string& passphrase_file) {
    return {"--passphrase-file", "FILE", "File with the passphrase to decrypt with", &passphrase_file, {}, "file"};
}

Option override_option(std::vector<std::string>& checks) {
    return {"--override", "CHECK", "Ignore this failed check (repeatable; not every check can be ignored)", &checks};
}

std::vector<Option> other_system_options(fleet::OtherSystem& system) {
    return {{"--to-host", "HOST:PORT", "A server of the new system (repeatable)", &system.hosts},
            {"--to-namespace", "NAMESPACE", "Namespace of the new system in Kubernetes (default: that of the old one)",
             &system.ns},
            {"--to-instance", "NAME", "The new system, where its namespace has several", &system.instance},
            {"--to-context", "CONTEXT", "Kubeconfig context of the new system (default: that of the old one)",
             &system.context},
            {"--to-kubeconfig", "FILE", "Kubeconfig for the new system", &system.kubeconfig, {}, "file"}};
}

}  // namespace redisctl
