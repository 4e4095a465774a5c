// The formats of -o.
#pragma once

#include <optional>
#include <string_view>

namespace redisctl::output {

enum class Format { table, wide, json, yaml, name, json_path, custom_columns };

std::string_view format_name(Format format);
std::optional<Format> parse_format(std::string_view name);  // also "jsonpath={.items}"

// json and yaml carry errors and findings in the document itself.
inline bool is_whole_document(Format format) {
    return format == Format::json || format == Format::yaml;
}

// The user says what of the document is printed.
inline bool is_template(Format format) {
    return format == Format::json_path || format == Format::custom_columns;
}

// For programs: made of the document, not of tables.
inline bool is_document(Format format) {
    return is_whole_document(format) || is_template(format);
}

}  // namespace redisctl::output
