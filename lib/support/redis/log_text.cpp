#include "redis/log_text.h"

#include "base/text.h"
#include "redis/password_places.h"
#include "redis/sensitive.h"

#include <algorithm>
#include <array>

namespace redisctl::redis {

namespace {

// "replica" and "slave" are both in use: valkey and Redis have changed the one to the other at different times.
constexpr std::array<std::string_view, 24> signs{"MASTER MODE enabled",
                                                 "REPLICAOF ",
                                                 "SLAVEOF ",
                                                 "Before turning into a ",
                                                 "Setting secondary replication ID",
                                                 "MASTER <-> REPLICA sync",
                                                 "MASTER <-> SLAVE sync",
                                                 "PRIMARY <-> REPLICA sync",
                                                 "Connection with master ",
                                                 "Connection with primary ",
                                                 "Connection with replica ",
                                                 "Connection with slave ",
                                                 "Disconnecting timedout replica",
                                                 "Full resync from ",
                                                 "Full resync requested by",
                                                 "Successful partial resync",
                                                 "Partial resynchronization request from",
                                                 "FAILOVER",
                                                 "Failover ",
                                                 "failover ",
                                                 "Redis is starting",
                                                 "Valkey is starting",
                                                 "Ready to accept connections",
                                                 "User requested shutdown"};
// Events of Sentinels, without their sign.
constexpr std::array<std::string_view, 16> events{
    "sdown ",         "odown ",           "switch-master ", "try-failover ",     "new-epoch ",    "vote-for-leader ",
    "elected-leader", "failover-",        "selected-slave", "promoted-slave",    "slave-reconf-", "role-change",
    "reboot ",        "convert-to-slave", "tilt ",          "config-update-from"};

// The position of a password in a line that repeats a setting. The server has read it, so it is no variable.
std::optional<size_t> password_of_setting(std::string_view line) {
    // "+set master NAME HOST PORT OPTION VALUE"
    if (const size_t event = line.find("+set "); event != std::string_view::npos) {
        constexpr size_t option = 5;
        const std::vector<std::string_view> words = split(line.substr(event), ' ');
        if (words.size() > option + 1 && is_secret_parameter(words[option]))
            return static_cast<size_t>(words[option + 1].data() - line.data());
    }
    // The line of the configuration, or the ACL rule, that a server has rejected.
    for (const std::string_view mark : {">>> '", "user declaration '", "ACL rule '"}) {
        const size_t at = line.find(mark);
        if (at == std::string_view::npos) continue;
        const size_t begin = at + mark.size();
        const std::vector<PasswordPlace> places = password_places(line.substr(begin));
        if (!places.empty()) return begin + std::ranges::min(places, {}, &PasswordPlace::begin).begin;
    }
    return std::nullopt;
}

}  // namespace

bool tells_of_failover(std::string_view line) {
    const auto holds = [&](std::string_view sign) { return line.find(sign) != std::string_view::npos; };
    if (std::any_of(signs.begin(), signs.end(), holds)) return true;
    // "1:X 22 Nov 2026 10:00:00.000 # +sdown master mymaster 10.0.0.1 6379"
    for (size_t at = line.find(" # "); at != std::string_view::npos; at = line.find(" # ", at + 1)) {
        const std::string_view rest = line.substr(at + 3);
        if (rest.empty() || (rest.front() != '+' && rest.front() != '-')) continue;
        const auto begins = [&](std::string_view event) { return rest.substr(1).starts_with(event); };
        if (std::any_of(events.begin(), events.end(), begins)) return true;
    }
    return false;
}

std::string without_logged_secrets(std::string_view line) {
    return LogRedactor().redact(line);
}

std::string LogRedactor::redact(std::string_view line) {
    const size_t offset = command_.size();
    command_.append(line);
    size_t begin = password_of_setting(line).value_or(line.npos);
    for (const PasswordPlace& place : password_places(command_))
        if (place.begin >= offset && holds_password(command_, place)) begin = std::min(begin, place.begin - offset);

    command_ += '\n';
    const size_t kept = continues_on_next_line(line) ? std::min(command_.size(), password_context_size) : 0;
    command_.erase(0, command_.size() - kept);

    if (begin == line.npos) return std::string(line);
    return std::string(line.substr(0, begin)) + std::string(hidden);
}

}  // namespace redisctl::redis
