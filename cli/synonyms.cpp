#include "cli/synonyms.h"

#include <map>

namespace redisctl::cli {

namespace {

using Synonyms = std::map<std::string_view, std::string_view>;

std::optional<std::string> find_synonym(const Synonyms& synonyms, std::string_view word) {
    const auto found = synonyms.find(word);
    if (found == synonyms.end()) return std::nullopt;
    return std::string(found->second);
}

}  // namespace

std::optional<std::string> command_for_synonym(std::string_view word) {
    static const Synonyms commands{
        {"cordon", "evacuate"},
        {"drain", "evacuate"},
        {"dsn", "uri"},
        {"dump", "backup rdb"},
        {"edit-config", "config set"},
        {"get", "status"},
        {"list", "status"},
        {"query", "exec"},
        {"reinit", "resync-replica"},
        {"replicaof", "heal"},
        {"rollback", "upgrade rollback"},
        {"rollout", "restart"},
        {"show-config", "config get"},
        {"slaveof", "heal"},
        {"switch", "switchover"},
        {"undo", "abort"},
    };
    return find_synonym(commands, word);
}

std::optional<std::string> flag_for_synonym(std::string_view flag) {
    static const Synonyms flags{
        {"--candidate", "--promote"}, {"--leader", "--from"}, {"--primary", "--from"},
        {"--target", "--promote"},    {"--to", "--promote"},
    };
    return find_synonym(flags, flag);
}

}  // namespace redisctl::cli
