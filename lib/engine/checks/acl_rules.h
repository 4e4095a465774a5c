// The hint of a check that has failed for a missing ACL rule.
#pragma once

#include "redis/needed_rules.h"

#include <string>

namespace redisctl::failover {

// ACL DRYRUN is new in Redis 7.0; older servers are asked with ACL GETUSER.
inline std::string grant_acl_rules(const std::string& user) {
    // `doctor` runs the checks of a failover.
    const std::string& own = redis::needed_acl_rules();
    const std::string rules = own.empty() ? redis::acl_rules_of("failover") : own;
    return "ask an administrator to run: ACL SETUSER " + (user.empty() ? "NAME" : user) + " " + rules +
           " (before Redis 7.0, add +acl|getuser)";
}

}  // namespace redisctl::failover
