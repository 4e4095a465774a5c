#include "changes/executor/replication_login.h"

#include "redis/info_fields.h"
#include "redis/reply_error.h"

#include <vector>

namespace redisctl::changes {

namespace {

constexpr Millis replication_login_timeout{2'000};

// A replica needs no permission for PING, but does for REPLCONF (redis src/replication.c syncWithMaster).
bool accepts_replica(InstanceClient& client, const std::string& master, const redis::Login& login) {
    const Ask handshake{master, {{"REPLCONF", "capa", "psync2"}}};
    const Answer answer = client.ask_as(handshake, login, Deadline::after(replication_login_timeout));
    return answer && !answer->front().is_error();
}

}  // namespace

Result<std::optional<redis::Login>> read_replication_login(InstanceClient& client, const std::string& node) {
    const Ask ask{node, {{"CONFIG", "GET", "masteruser"}, {"CONFIG", "GET", "masterauth"}}};
    TRY_ASSIGN(const std::vector<redis::Value> replies, client.ask_one(ask, replication_login_timeout));
    if (replies.back().is_error()) return fail(redis::reply_error(replies.back(), "CONFIG GET"));
    redis::Login login{redis::config_get_value(replies.front()), Secret(redis::config_get_value(replies.back()))};
    if (login.password.empty()) return std::nullopt;
    return login;
}

Result<void> set_replication_login(InstanceClient& client, const std::string& node, const redis::Login& login) {
    const Ask ask{node,
                  {{"CONFIG", "SET", "masteruser", login.user},
                   {"CONFIG", "SET", "masterauth", std::string(login.password.reveal())}}};
    TRY_ASSIGN(const std::vector<redis::Value> replies, client.ask_one(ask, replication_login_timeout));
    // masteruser does not exist before 6.0.
    const bool has_user_error = replies.front().is_error() && !login.user.empty();
    if (has_user_error) return fail(redis::reply_error(replies.front(), "CONFIG SET"));
    if (replies.back().is_error()) return fail(redis::reply_error(replies.back(), "CONFIG SET"));
    return {};
}

Result<void> supply_replication_login(InstanceClient& client, const Plan& plan, const std::string& node) {
    TRY_ASSIGN(const std::optional<redis::Login> login_at_master, client.login(plan.to));
    if (!login_at_master) return {};
    TRY_ASSIGN(const std::optional<redis::Login> own, read_replication_login(client, node));
    if (own) return {};

    // The master comes first: it answers, and has a login if it was promoted.
    std::vector<std::string> sources{plan.to};
    for (const auto& [name, addresses] : plan.addresses)
        if (name != plan.to && name != node) sources.push_back(name);
    for (const std::string& source : sources) {
        const std::optional<redis::Login> login = read_replication_login(client, source).value_or(std::nullopt);
        if (login && accepts_replica(client, plan.to, *login)) return set_replication_login(client, node, *login);
    }
    return {};
}

}  // namespace redisctl::changes
