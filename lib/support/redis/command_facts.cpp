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
     "acl|setrole acl|delrole acl|load script|flush script|kill function|flush function|kill function|restore module"}};

constexpr std::array<std::string_view, 3> kScripts{"eval", "evalsha", "fcall"};

// The flag "readonly" means that a command reads keys, so these lack it. Before Redis 7, subcommands have no flags of
// their own, and MEMORY PURGE would pass for a read. Source: src/commands/*.json of Redis 8 and Valkey 9.
constexpr std::string_view introspection_commands = "command echo info lastsave ping role time";
constexpr std::pair<std::string_view, std::string_view> reading_subcommands[] = {
    {"acl", "cat digest dryrun genpass getrole getuser list log roles users whoami"},
    {"bless", "get scan"},
    {"client", "getname getredir id info list trackinginfo"},
    {"cluster",
     "count-failure-reports countkeysinslot getkeysinslot info keyslot links myid myshardid nodes replicas shards "
     "slaves slot-stats slots"},
    {"commandlog", "get len"},
    {"config", "get"},
    {"function", "dump list stats"},
    {"latency", "doctor graph histogram history latest"},
    {"memory", "doctor malloc-stats stats usage"},
    {"module", "list"},
    {"object", "encoding freq idletime refcount"},
    {"pubsub", "channels numpat numsub shardchannels shardnumsub"},
    {"script", "exists show"},
    {"slowlog", "get len"},
    {"xinfo", "consumers groups stream"}};

bool is_word_of(std::string_view words, std::string_view word) {
    return std::ranges::count(split(words, ' '), word) > 0;
}

std::string lower_word(const Request& command, size_t index) {
    return index < command.size() ? lower(command[index]) : std::string();
}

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

std::optional<bool> only_reads(const Request& command) {
    const std::string name = lower_word(command, 0), subcommand = lower_word(command, 1);
    if (is_word_of("eval eval_ro evalsha evalsha_ro fcall fcall_ro", name)) return false;
    if (is_word_of(introspection_commands, name)) return true;
    if (name == "acl" && subcommand == "log" && lower_word(command, 2) == "reset") return false;
    for (const auto& [container, subcommands] : reading_subcommands)
        if (name == container) return subcommand == "help" || is_word_of(subcommands, subcommand);
    return std::nullopt;
}

std::optional<bool> only_reads(const Value& command_info, const Request& command) {
    if (const std::optional<bool> by_name = only_reads(command)) return by_name;
    if (command_info.is_error() || command_info.elements.size() != 1) return std::nullopt;
    const Value& entry = command_info.elements.front();
    if (entry.elements.size() < 3) return false;
    const auto has = [&](std::string_view flag) {
        return std::ranges::count(entry.elements[2].elements, flag, &Value::text) > 0;
    };
    return has("readonly") && !has("write") && !has("admin");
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
