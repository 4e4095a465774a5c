#include "base/json_parse.h"

#include "base/json_values.h"

namespace redisctl {

namespace {

// The answer matters only for valid JSON, because the parser rejects the rest.
bool is_nested_too_deeply(std::string_view text) {
    size_t depth = 0;
    bool is_in_string = false;
    for (size_t i = 0; i < text.size() && depth <= max_json_depth; i++) {
        const char letter = text[i];
        if (letter == '\\') i++;
        if (letter == '"') is_in_string = !is_in_string;
        if (is_in_string) continue;
        if (letter == '[' || letter == '{') depth++;
        if ((letter == ']' || letter == '}') && depth > 0) depth--;
    }
    return depth > max_json_depth;
}

}  // namespace

template <class Value>
Value parse_json(std::string_view text) {
    if (is_nested_too_deeply(text)) return Value(Value::value_t::discarded);
    return Value::parse(text.begin(), text.end(), nullptr, false);
}

template nlohmann::json parse_json(std::string_view text);
template nlohmann::ordered_json parse_json(std::string_view text);

}  // namespace redisctl
