#include "output/format.h"

namespace redisctl::output {

std::string_view format_name(Format format) {
    switch (format) {
        case Format::table:
            return "table";
        case Format::wide:
            return "wide";
        case Format::json:
            return "json";
        case Format::yaml:
            return "yaml";
        case Format::name:
            return "name";
        case Format::json_path:
            return "jsonpath=";
        case Format::custom_columns:
            return "custom-columns=";
    }
    return "table";
}

std::optional<Format> parse_format(std::string_view name) {
    for (Format format : {Format::table, Format::wide, Format::json, Format::yaml, Format::name})
        if (format_name(format) == name) return format;
    for (Format format : {Format::json_path, Format::custom_columns})
        if (name.starts_with(format_name(format))) return format;
    return std::nullopt;
}

}  // namespace redisctl::output
