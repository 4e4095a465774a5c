#include "redis/command_facts.h"

#include "base/text.h"

#include <algorithm>
#include <array>
#include <utility>

namespace redisctl::redis {

namespace {

// "command" covers all its subcommands, "command|sub" only that one.
constexpr std::pair<Danger, std::string_view> kDangerous[] = {
    {Danger::changes_roles,
     "replicaof slaveof failover cluster|failover cluster|replicate cluster|reset cluster|forget cluster|meet "
     "cluster|setslot cluster|delslots cluster|addslots cluster|flushslots"},
    {Danger::session,
     "monitor subscribe psubscribe ssubscribe sync psync replconf quit reset auth hello select multi exec discard "
     "watch client|reply"},
    {Danger::blocks, "keys save debug client|pause"},
    {Danger::destroys,
     "client|kill client|unpause flushall flushdb swapdb shutdown config|set config|rewrite acl|setuser acl|deluser "
     "acl|load script|flush script|kill function|flush function|kill function|restore module"}};

constexpr std::array<std::string_view, 3> kScripts{"eval", "evalsha", "fcall"};

}  // namespace

Request command_info_request(const Request& command) {
    return {"COMMAND", "INFO", command.empty() ? std::string() : command.front()};
}

bool is_known(const Value& entry) {
    return !entry.elements.empty();
}

std::optional<bool> may_write(const Value& command_info, const Request& command) {
    const std::string name = command.empty() ? std::string() : lower(command.front());
    if (std::ranges::find(kScripts, name) != kScripts.end()) return true;
    if (command_info.is_error() || command_info.elements.size() != 1) return std::nullopt;
    // [name, arity, [flag…], first key, last key, step, …]
    const Value& entry = command_info.elements.front();
    if (entry.elements.size() < 3) return std::nullopt;
    return std::ranges::any_of(entry.elements[2].elements, [](const Value& flag) { return flag.text == "write"; });
}

Danger danger_of(const Request& command) {
    if (command.empty()) return Danger::none;
    const std::string name = lower(command[0]), sub = command.size() > 1 ? lower(command[1]) : std::string();
    const std::string full_name = name + '|' + sub;
    for (const auto& [danger, names] : kDangerous)
        for (const std::string_view known : split(names, ' '))
            if (known == name || known == full_name) return danger;
    return Danger::none;
}

}  // namespace redisctl::redis
