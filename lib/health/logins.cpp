#include "health/logins.h"

namespace redisctl::failover {

bool logs_in_as_default(const NodeFacts& node) {
    const std::string* user = setting(node, "masteruser");
    return node.settings && (user == nullptr || user->empty() || *user == "default");
}

Hint command_that_mends_login(const NodeFacts& node, const std::string& name) {
    return logs_in_as_default(node) ? Hint("password sync")
                                    : Hint("config set", "masterauth", "--value-file", "FILE", "--node", name);
}

}  // namespace redisctl::failover
