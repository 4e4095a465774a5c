// Reads many ACL users without stalling the server. Before 7.2, Redis derives each user's rules from a bitmap, which
// takes up to 2 ms a user (redis src/acl.c ACLDescribeSelectorCommandRules), and ACL LIST does so for all at once.
#pragma once

#include "base/result.h"
#include "fleet/fleet.h"
#include "model/instance_state.h"
#include "redis/value.h"

#include <map>
#include <string>

namespace redisctl::observe {

// The line of ACL LIST that corresponds to a reply to ACL GETUSER.
std::string acl_list_line(const std::string& name, const redis::Value& user);

// By node: what ACL LIST would have replied, or the timeout of a node that has stopped responding.
using AclLists = std::map<std::string, Result<redis::Value>>;

// Leaves out the nodes that should be sent ACL LIST: it is cheap there, or the only command that is permitted.
// Errors: interrupted.
Result<AclLists> read_long_acl_lists(fleet::Fleet& fleet, const InstanceState& state);

}  // namespace redisctl::observe
