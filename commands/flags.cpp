#include "commands/flags.h"

#include "base/text.h"
#include "fleet/other_system.h"
#include "session/context.h"

#include <fmt/core.h>

namespace redisctl {

namespace {

constexpr int64_t kMostDatabases = 1'000'000;

}  // namespace

Result<int64_t> number_flag(std::string_view flag, const std::string& text, int64_t least, int64_t otherwise) {
    if (text.empty()) return otherwise;
    const auto number = parse_int(text);
    if (!number || *number < least)
        return fail(
            ErrorCode::usage,
            fmt::format("{}: '{}' must be an integer greater than or equal to {}", flag, printable(text), least), {},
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

Result<void> require_kubernetes(const Context& context, std::string_view what, std::string hint, ErrorCode code) {
    if (!context.globals().without_kubernetes()) return {};
    return fail(code, fmt::format("{} needs Kubernetes", what), "--host and --sentinel connect without Kubernetes",
                std::move(hint));
}

Option database_option(std::string& database) {
    return {"--db,--database", "N", "Database number (default: 0)", &database};
}

Positional nodes_to_show(std::vector<std::string>& names) {
    return {"NODE", "Nodes to show (default: all)", &names, false, true};
}

Option backup_folder_option(std::string& dir) {
    return {"--dir", "DIR", "Directory or s3://BUCKET/PREFIX with the backups (default: current directory)", &dir};
}

Option backup_source_option(std::string& role) {
    constexpr const char* help = "Node to back up (default: the freshest replica, else the master)";
    return {"--source,--from", "ROLE", help, &role, {"replica", "master"}};
}

Option decrypt_option(std::string& passphrase_file) {
    return {"--passphrase-file", "FILE", "Read the backup's passphrase from a file", &passphrase_file};
}

Option override_option(std::vector<std::string>& checks) {
    return {"--override", "CHECK", "Ignore this failed check (repeatable)", &checks};
}

std::vector<Option> other_system_options(fleet::OtherSystem& system) {
    return {
        {"--to-host", "HOST:PORT", "Address of a node in the new instance (repeatable)", &system.hosts},
        {"--to-namespace", "NAMESPACE", "Namespace of the new instance (default: same as the old instance)",
         &system.ns},
        {"--to-instance", "INSTANCE", "Name of the new instance, if its namespace has several", &system.instance},
        {"--to-context", "CONTEXT", "Context of the new instance (default: same as the old instance)", &system.context},
        {"--to-kubeconfig", "FILE", "Kubeconfig of the new instance", &system.kubeconfig}};
}

}  // namespace redisctl
