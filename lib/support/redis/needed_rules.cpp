#include "redis/needed_rules.h"

#include "base/text.h"

#include <fmt/core.h>

#include <array>

namespace redisctl::redis {

namespace {

constexpr std::string_view basic_acl_rules = "+info +role +ping +client|setname";
constexpr std::string_view failover_acl_rules =
    "+replicaof +failover +psync +replconf +wait +info +role +ping +select +multi +exec +discard +set +get +del "
    "+exists +config|get +config|set +config|rewrite +client|setname +client|id +client|list +client|kill "
    "+client|pause +client|unpause +command|info +module|list +acl|whoami +acl|dryrun ~redisctl:*";

struct CommandRules {
    std::string_view commands;  // a first word stands for all its subcommands; the first row that matches counts
    std::string_view base, more;
};

constexpr auto command_rules = std::to_array<CommandRules>({
    {"failover,switchover,promote-replica,return-home,evacuate,heal,resync-replica,resume,abort,guard,rebuild,scale",
     failover_acl_rules, ""},
    {"restart,upgrade", failover_acl_rules, "+scan +acl|list"},
    {"password", basic_acl_rules,
     "+config|get +config|set +config|rewrite +client|list +client|kill +command|info +acl +multi +exec +time +set "
     "+get +del ~redisctl:*"},
    {"migrate", failover_acl_rules,
     "+acl|list +acl|setuser +acl|deluser +acl|save +config|resetstat +eval +@read +time ~*"},
    {"drill", failover_acl_rules, "+mget +pttl +shutdown"},
    {"config set,restore config", basic_acl_rules,
     "+config|get +config|set +config|rewrite +client|list +set +get +del ~redisctl:*"},
    {"flush", basic_acl_rules,
     "+config|get +flushall +flushdb +select +dbsize +scan +unlink +command|info +client|list +set +get +del ~*"},
    {"bgsave,aof-rewrite", basic_acl_rules,
     "+config|get +bgsave +bgrewriteaof +time +client|list +set +get +del ~redisctl:*"},
    {"backup", basic_acl_rules, "+config|get +psync +replconf +acl|list"},
    {"restore", basic_acl_rules,
     "+config|get +psync +replconf +@read +@write +@transaction +select +time +command|info +client|list +function "
     "+eval ~*"},
    {"keys,bigkeys,data diff", basic_acl_rules, "+@read +@connection +@transaction +time ~*"},
});

}  // namespace

std::string acl_rules_of(std::string_view command) {
    const std::string_view first_word = command.substr(0, command.find(' '));
    for (const CommandRules& row : command_rules)
        for (const std::string_view name : split(row.commands, ','))
            if (name == command || name == first_word)
                return std::string(trim(fmt::format("{} {}", row.base, row.more)));
    return {};
}

std::string& needed_acl_rules() {
    static std::string rules;
    return rules;
}

}  // namespace redisctl::redis
