#include "changes/executor/sentinel_login.h"

#include <algorithm>

namespace redisctl::changes {

namespace {

std::string config_get_value(const redis::Value& reply) {
    return reply.elements.size() == 2 ? reply.elements[1].text : std::string();
}

// ACL GETUSER starts with "flags" and their list.
bool acl_user_is_off(const redis::Value& reply) {
    return reply.elements.size() >= 2 &&
           std::ranges::any_of(reply.elements[1].elements, [](const redis::Value& flag) { return flag.text == "off"; });
}

}  // namespace

Result<std::optional<redis::Login>> login_for_sentinels(InstanceClient& client, const std::string& node) {
    TRY_ASSIGN(std::optional<redis::Login> ours, client.login(node));
    if (!ours || ours->user.empty() || ours->user == "default") return ours;
    const Ask ask{node,
                  {{"ACL", "GETUSER", "default"},
                   {"CONFIG", "GET", "requirepass"},
                   {"CONFIG", "GET", "masteruser"},
                   {"CONFIG", "GET", "masterauth"}}};
    TRY_ASSIGN(const std::vector<redis::Value> replies, client.ask_one(ask, Millis(3'000)));
    if (const std::string password = config_get_value(replies[1]); !password.empty() && !acl_user_is_off(replies[0]))
        return redis::Login{"", Secret(password)};
    if (const std::string password = config_get_value(replies[3]); !password.empty())
        return redis::Login{config_get_value(replies[2]), Secret(password)};
    return std::nullopt;
}

}  // namespace redisctl::changes
