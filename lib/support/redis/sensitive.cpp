#include "redis/sensitive.h"

#include "base/text.h"

#include <algorithm>
#include <initializer_list>
#include <string>

namespace redisctl::redis {

namespace {

void hide_from(Request& command, size_t first) {
    for (size_t i = first; i < command.size(); i++) command[i] = hidden;
}

// Hides `auth` words after each AUTH, and `auth2` words after each AUTH2.
void hide_behind_auth(Request& command, size_t auth, size_t auth2) {
    for (size_t i = 1; i < command.size(); i++) {
        const std::string word = lower(command[i]);
        const size_t count = word == "auth" ? auth : word == "auth2" ? auth2 : 0;
        for (size_t k = 1; k <= count && i + k < command.size(); k++) command[i + k] = hidden;
        i += count;
    }
}

// Hides the word after each secret name. A value may look like such a name too, so no word is skipped.
void hide_secret_values(Request& command, size_t first_name) {
    for (size_t value = command.size() - 1; value > first_name; value--)
        if (is_secret_parameter(command[value - 1])) command[value] = hidden;
}

}  // namespace

bool is_secret_parameter(std::string_view name) {
    std::string word = lower(name);
    std::ranges::replace(word, '-', '_');
    std::ranges::replace(word, '.', '_');
    const auto ends_with = [&](std::initializer_list<std::string_view> endings) {
        return std::ranges::any_of(endings, [&](std::string_view ending) { return word.ends_with(ending); });
    };
    if (word.find_first_of("$/{") != std::string::npos || word.contains("allow_empty")) return false;
    if (ends_with({"password", "passwd", "passphrase", "_pass", "_pwd", "_pw", "requirepass", "auth", "token",
                   "_secret", "secret_key", "access_key", "api_key"}))
        return !word.contains("existing");
    if (ends_with({"file", "path", "dir", "name", "key", "env", "var", "length", "_sh", "_conf"})) return false;
    // Settings about passwords.
    if (ends_with({"policy", "encoder", "encoding", "algorithm", "format", "method", "mode", "type", "enabled",
                   "required", "ttl", "timeout", "expiry", "rotation", "_age", "days"}))
        return false;
    return word == "pass" || word == "secret" || word.contains("password_");
}

Request without_secrets(Request command) {
    if (command.empty()) return command;
    const std::string name = lower(command[0]);
    const std::string second = command.size() > 1 ? lower(command[1]) : std::string();
    if (name == "auth") hide_from(command, 1);
    if (name == "hello" || (name == "cluster" && second == "migrateslots")) hide_behind_auth(command, 2, 0);
    if (name == "migrate") hide_behind_auth(command, 1, 2);
    if (name == "acl" && second == "setuser") hide_from(command, 3);
    if (name == "config" && second == "set") hide_secret_values(command, 2);
    if (name == "module" && second.starts_with("load")) hide_secret_values(command, 3);
    if (name == "sentinel" && (second == "set" || second == "config")) hide_secret_values(command, 3);
    return command;
}

}  // namespace redisctl::redis
