#include "cli/requested_format.h"

#include <optional>
#include <string_view>

namespace redisctl::cli {

namespace {

std::optional<std::string_view> format_in_word(std::string_view previous, std::string_view word) {
    if (word == "--json") return "json";
    if (previous == "-o" || previous == "--output") return word;
    for (const std::string_view prefix : {"--output=", "-o=", "-o"})
        if (word.starts_with(prefix)) return word.substr(prefix.size());
    return std::nullopt;
}

}  // namespace

CheckedFlags requested_format(std::span<const char* const> args) {
    std::string_view name, previous;
    for (const std::string_view word : args) {
        if (word == "--") break;
        name = format_in_word(previous, word).value_or(name);
        previous = word;
    }
    CheckedFlags flags;
    flags.prints_result = name == result_format;
    if (name == "json" || flags.prints_result) flags.format = output::Format::json;
    if (name == "yaml") flags.format = output::Format::yaml;
    return flags;
}

}  // namespace redisctl::cli
