#include "redis/login_probe.h"

#include "base/reasons.h"
#include "redis/reply_error.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace redisctl::redis {

namespace {

// A server checks the login before anything else, so these come only from one whose default user has no password
// (redis src/server.c processCommand). Other protocols also answer with +OK or -ERR, so those prove nothing.
bool is_reply_of_open_server(const Value& reply) {
    constexpr auto words = std::to_array<std::string_view>({"BUSY", "LOADING", "MASTERDOWN", "MISCONF", "NOPERM"});
    return reply.is_error() ? std::ranges::contains(words, reply.error_word()) : reply.text == "PONG";
}

Error not_redis_error() {
    return {ErrorCode::protocol, "the address does not answer as Redis",
            "redisctl discovered this address, so it has sent no password",
            "check which program listens there, and the replicas' replica-announce-ip and replica-announce-port",
            "NOT_REDIS"};
}

}  // namespace

Result<std::optional<Login>> login_after_ping(const Value& reply, Login login) {
    if (reply.error_word() == "NOAUTH") return login;
    if (!is_reply_of_open_server(reply)) {
        if (!reply.is_error()) return fail(not_redis_error());
        Error error = reply_error(reply, "PING");
        const bool accepts_no_clients = error.reason == reasons::max_clients || error.reason == reasons::denied;
        return fail(accepts_no_clients ? std::move(error) : not_redis_error());
    }
    if (!login.user.empty() && login.user != "default") return login;
    if (login.found || login.user == "default") return std::nullopt;
    return fail(Error{ErrorCode::unauthenticated, "a password was given, but the node has no password set",
                      "it answers without a login", "omit the password", reasons::no_password_set});
}

}  // namespace redisctl::redis
