// Every refusal for a missing ACL rule names all that a failover needs, so that the administrator is asked only once.
#pragma once

#include <string>
#include <string_view>

namespace redisctl::failover {

// docs/failover.md has the same list, which tests/failover/test_acl_rules.py checks.
inline constexpr std::string_view acl_rules =
    "+replicaof +failover +psync +replconf +wait +info +role +ping +select +multi +exec +discard +set +get +del "
    "+exists +config|get +config|set +config|rewrite +client|setname +client|id +client|list +client|kill "
    "+client|pause +client|unpause +command|info +module|list +acl|whoami +acl|dryrun ~redisctl:*";

// ACL DRYRUN is new in Redis 7.0; older servers are asked with ACL GETUSER.
inline std::string grant_acl_rules(const std::string& user, std::string_view rules = acl_rules) {
    return "ask an administrator to run: ACL SETUSER " + (user.empty() ? "NAME" : user) + " " + std::string(rules) +
           " (before Redis 7.0, add +acl|getuser)";
}

}  // namespace redisctl::failover
