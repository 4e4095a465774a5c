// What several commands take: values that come as the text of a flag, where an empty text is a flag that was not given;
// and options that mean the same everywhere.
#pragma once

#include "base/result.h"
#include "base/text.h"
#include "base/time.h"
#include "commands/command.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

namespace fleet {
struct OtherSystem;
}

// `otherwise` where the flag was not given. Errors: usage, for what is no number or below `least`.
Result<int64_t> number_flag(std::string_view flag, const std::string& text, int64_t least, int64_t otherwise);

// The number of a database. Errors: usage.
Result<std::optional<int64_t>> database_flag(std::string_view flag, const std::string& text);

// `value` stays as it is where the flag was not given. Errors: usage.
template <class Duration>  // Millis, or an optional of it
Result<void> read_duration(const std::string& text, Duration& value) {
    if (text.empty()) return {};
    TRY_ASSIGN(value, parse_duration(text));
    return {};
}

// The same for a size in bytes.
template <class Integer>
Result<void> read_size(const std::string& text, Integer& value) {
    if (text.empty()) return {};
    TRY_ASSIGN(const uint64_t bytes, parse_bytes(text));
    value = static_cast<Integer>(bytes);
    return {};
}

// `end` becomes that long from now; it stays as it is where the flag was not given. Errors: usage.
template <class End>  // Deadline, or an optional of it
Result<void> read_deadline(const std::string& text, End& end) {
    if (text.empty()) return {};
    TRY_ASSIGN(const Millis duration, parse_duration(text));
    end = Deadline::after(duration);
    return {};
}

// "NODE…", for commands that show all of them when none is named. The names outlive parsing.
Positional nodes_to_show(std::vector<std::string>& names);

// Fails on plain hosts. A new command uses the default code; the others are released behavior.
Result<void> require_kubernetes(const Context& context, std::string_view what, std::string hint,
                                ErrorCode code = ErrorCode::usage);

Option database_option(std::string& database);  // --db
// --dir, of whatever reads backups.
Option backup_folder_option(std::string& dir);
Option backup_source_option(std::string& role);            // --from
Option decrypt_option(std::string& passphrase_file);       // --passphrase-file
Option override_option(std::vector<std::string>& checks);  // --override

// Those that name the new system of a migration, which must outlive them.
std::vector<Option> other_system_options(fleet::OtherSystem& system);

}  // namespace redisctl
