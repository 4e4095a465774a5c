#include "commands/inspect/sentinel_command.h"

#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

namespace redisctl {

namespace {

// Redis 8 and Valkey 9, src/sentinel.c: sentinelcmds and sentinelCommand.
constexpr std::array<std::string_view, 10> reading{"acl whoami", "acl list", "client id", "client info", "client list",
                                                   "command",    "hello",    "info",      "ping",        "role"};
constexpr std::array<std::string_view, 13> reading_sentinel{"ckquorum",
                                                            "config get",
                                                            "get-master-addr-by-name",
                                                            "get-primary-addr-by-name",
                                                            "help",
                                                            "info-cache",
                                                            "master",
                                                            "masters",
                                                            "myid",
                                                            "pending-scripts",
                                                            "primaries",
                                                            "replicas",
                                                            "sentinels"};

std::optional<Hint> command_replacing(std::string_view subcommand) {
    if (subcommand == "failover") return Hint("failover");
    if (subcommand == "reset") return Hint("sentinel reset");
    if (subcommand == "set" || subcommand == "flushconfig") return Hint("sentinel set", "NAME", "VALUE");
    if (subcommand == "monitor" || subcommand == "remove") return Hint("sentinel sync");
    return std::nullopt;
}

template <size_t size>
bool has(const std::array<std::string_view, size>& names, const redis::Request& command, size_t from) {
    const std::string first = command.size() > from ? lower(command[from]) : std::string();
    const std::string both = command.size() > from + 1 ? first + ' ' + lower(command[from + 1]) : first;
    return std::ranges::find(names, first) != names.end() || std::ranges::find(names, both) != names.end();
}

}  // namespace

Result<void> allowed_on_sentinel(const redis::Request& command) {
    const bool is_sentinel = lower(command.front()) == "sentinel";
    const std::string word = is_sentinel && command.size() > 1 ? lower(command[1]) : std::string();
    if (is_sentinel ? word == "slaves" || has(reading_sentinel, command, 1) : has(reading, command, 0)) return {};
    const std::optional<Hint> ours = command_replacing(word);
    return fail(Error{ErrorCode::refused,
                      fmt::format("{}{} is not sent to a Sentinel", printable(command.front()),
                                  word.empty() ? "" : ' ' + printable(command[1])),
                      ours ? "redisctl has its own command for this, with checks" : "only commands that read are",
                      ours.value_or(Hint("sentinel")), "CHANGES_SENTINEL"});
}

}  // namespace redisctl
