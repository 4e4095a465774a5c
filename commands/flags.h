// Parses the values of options, and declares the options that several commands share.
#pragma once

#include "base/result.h"
#include "base/text.h"
#include "base/time.h"
#include "commands/command.h"
#include "net/endpoint.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

namespace fleet {
struct OtherSystem;
}

// Parses `text` into a duration, size or number target, and ignores other targets. Errors: usage.
Result<void> read_value(std::string_view flag, const std::string& text, const Option::Target& target);

// For a duration that stays a string because output repeats it as typed. Empty text leaves `value` unchanged.
template <class Duration>  // Millis, or an optional of it
Result<void> read_duration(const std::string& text, Duration& value) {
    if (text.empty()) return {};
    TRY_ASSIGN(value, parse_duration(text));
    return {};
}

// The [ADDRESS:]PORT of --serve. Errors: usage.
Result<net::HostPort> read_serve_address(const std::string& text);

// "NODE…", for commands that show all nodes by default. `names` must outlive parsing.
Positional nodes_to_show(std::vector<std::string>& names);

// Fails on plain hosts. A new command uses the default code; the others are released behavior.
Result<void> require_kubernetes(const Context& context, std::string_view what, std::string hint,
                                ErrorCode code = ErrorCode::usage);

Option database_option(std::optional<int64_t>& database);  // --db
// --dir, for commands that read backups.
Option backup_folder_option(std::string& dir);
Option backup_source_option(std::string& role);            // --from
Option decrypt_option(std::string& passphrase_file);       // --passphrase-file
Option override_option(std::vector<std::string>& checks);  // --override

// The options that select the new instance of a migration. `system` must outlive them.
std::vector<Option> other_system_options(fleet::OtherSystem& system);

}  // namespace redisctl
