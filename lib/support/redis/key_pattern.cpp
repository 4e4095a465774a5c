#include "redis/key_pattern.h"

#include <algorithm>
#include <optional>

namespace redisctl::redis {

namespace {

// Consumes a class after its '['. An unclosed one ends with the pattern.
bool take_pattern_class(std::string_view& pattern, char byte) {
    const bool is_negated = pattern.starts_with('^');
    if (is_negated) pattern.remove_prefix(1);
    bool is_member = false;
    while (!pattern.empty() && pattern.front() != ']') {
        const bool is_escaped = pattern.size() >= 2 && pattern.front() == '\\';
        if (is_escaped) pattern.remove_prefix(1);
        const bool is_range = !is_escaped && pattern.size() >= 3 && pattern[1] == '-';
        const char first = pattern.front();
        const char last = is_range ? pattern[2] : first;
        if (std::min(first, last) <= byte && byte <= std::max(first, last)) is_member = true;
        pattern.remove_prefix(is_range ? 3 : 1);
    }
    if (!pattern.empty()) pattern.remove_prefix(1);
    return is_member != is_negated;
}

// Consumes the part of the pattern that stands for one byte, and returns whether that matches.
bool take_pattern_byte(std::string_view& pattern, char byte) {
    const bool is_escaped = pattern.size() >= 2 && pattern.front() == '\\';
    if (is_escaped) pattern.remove_prefix(1);
    const char wanted = pattern.front();
    pattern.remove_prefix(1);
    if (is_escaped) return wanted == byte;
    if (wanted == '[') return take_pattern_class(pattern, byte);
    return wanted == '?' || wanted == byte;
}

}  // namespace

// Only the last star is ever extended, so the time is at most the product of both lengths.
bool matches_key_pattern(std::string_view pattern, std::string_view key) {
    std::optional<std::string_view> after_star;
    std::string_view key_at_star;
    while (!key.empty()) {
        if (pattern.starts_with('*')) {
            pattern.remove_prefix(1);
            after_star = pattern;
            key_at_star = key;
        } else if (!pattern.empty() && take_pattern_byte(pattern, key.front())) {
            key.remove_prefix(1);
        } else if (after_star) {
            key_at_star.remove_prefix(1);
            pattern = *after_star;
            key = key_at_star;
        } else {
            return false;
        }
    }
    return pattern.find_first_not_of('*') == std::string_view::npos;
}

}  // namespace redisctl::redis
