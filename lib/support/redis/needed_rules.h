// The ACL rules that each redisctl command needs on the servers. A refusal asks for all of them, so that the
// administrator is asked only once. docs/reference/acl-rules.md has the same lists.
#pragma once

#include <string>
#include <string_view>

namespace redisctl::redis {

// Empty for a command that sends only one kind of request, or the user's own.
std::string acl_rules_of(std::string_view command);

// Those of the command that this process runs. They are set once, before it starts.
std::string& needed_acl_rules();

}  // namespace redisctl::redis
