// The only place that turns text into JSON. The library copies, compares and prints values recursively, so a deeply
// nested one would overflow the stack. tests/check_includes.py rejects other calls of the library's parser.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <cstddef>
#include <string_view>

namespace redisctl {

inline constexpr size_t max_json_depth = 64;
// For the cause of an error. The library's own message would quote the text, which may hold a secret.
inline constexpr const char* invalid_json_cause = "it is not valid JSON, or is nested more than 64 levels deep";

// Returns a value that is_discarded() if the text is invalid or nested too deeply. `Value`: nlohmann::ordered_json or
// nlohmann::json.
template <class Value = nlohmann::ordered_json>
Value parse_json(std::string_view text);

}  // namespace redisctl
