// The ACL rules of the old system's users, tried on the new one: versions differ in the rules that they know.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "session/context.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::migrate {

struct UnknownRules {
    std::vector<std::string> dropped;  // leaving them out changes nothing on the target
    std::vector<std::string> refused;  // "app: %R~cache:*"
};

// The rules of a line of ACL LIST, without passwords. A selector is one rule.
std::vector<std::string> rules_of(std::string_view line);

// Whether a server that refuses this rule with this error gives the user the same rights without it.
bool may_drop_rule(std::string_view rule, std::string_view error);

// Changes nothing. Errors: those of the two nodes.
Result<UnknownRules> try_user_rules(Context& context, const fleet::Node& source, const fleet::Node& target,
                                    const std::vector<std::string>& users);

}  // namespace redisctl::migrate
