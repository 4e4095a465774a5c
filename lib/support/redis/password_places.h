// Where scripts, configuration files and command lines spell out something that may be a password. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

struct PasswordPlace {
    enum class Kind : uint8_t {
        possible,   // prose, or a word after "grep masterauth": as likely to be something else
        directive,  // requirepass, masterauth or an ACL rule: a chart may put a placeholder here
        certain,    // a variable, an option, a URL or an HAProxy check; it may be another system's
    };
    size_t begin = 0, size = 0;  // without its quotes
    Kind kind = Kind::possible;
};

// How much of a command a caller keeps that scans it piece by piece. The limit keeps the time linear.
constexpr size_t password_context_size = 1024;

// Takes time linear in the text. Places may overlap.
std::vector<PasswordPlace> password_places(std::string_view text);

// Whether the place holds a password, judged by the text alone. Backups, logs and harden share this rule.
bool holds_password(std::string_view text, const PasswordPlace& place);

// Whether the arguments of this line go on in the next one: after a backslash, or in a JSON array.
bool continues_on_next_line(std::string_view line);

// Where the first literal password begins, for a caller that cannot ask the servers about doubtful places.
std::optional<size_t> first_password(std::string_view text);

// False for what is filled in later ($VARIABLE, %s, {{ value }}), and for switches, options and paths.
bool is_literal(std::string_view value);

// @NAME@, __NAME__, %NAME%, <NAME>, {NAME}, or words such as replace-me and PUT-IT-HERE.
bool looks_like_placeholder(std::string_view value);

// The words that a script replaces: with sed, with sub() of awk, or with ${variable/word/…}.
std::set<std::string> substituted_words(std::string_view script);

}  // namespace redisctl
