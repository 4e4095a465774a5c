#include "redis/connection.h"

#include "base/reasons.h"
#include "redis/reply_error.h"

#include <algorithm>
#include <array>

namespace redisctl::redis {

bool is_answered(const Request& request) {
    return request.size() < 2 || request[0] != "REPLCONF" || (request[1] != "GETACK" && request[1] != "ACK");
}

bool may_change(const Request& request) {
    static constexpr std::array<std::string_view, 32> harmless{"ACL DRYRUN",
                                                               "ACL LIST",
                                                               "ACL GETUSER",
                                                               "ACL USERS",
                                                               "ACL WHOAMI",
                                                               "CLIENT ID",
                                                               "CLIENT LIST",
                                                               "COMMAND",
                                                               "CONFIG GET",
                                                               "DBSIZE",
                                                               "DISCARD",
                                                               "EXISTS",
                                                               "GET",
                                                               "INFO",
                                                               "LASTSAVE",
                                                               "MODULE LIST",
                                                               "MULTI",
                                                               "PING",
                                                               "PUBSUB",
                                                               "REPLCONF",
                                                               "ROLE",
                                                               "SCAN",
                                                               "SENTINEL CKQUORUM",
                                                               "SENTINEL MASTER",
                                                               "SENTINEL MASTERS",
                                                               "SENTINEL MYID",
                                                               "SENTINEL INFO-CACHE",
                                                               "SENTINEL SLAVES",
                                                               "SENTINEL SENTINELS",
                                                               "SENTINEL REPLICAS",
                                                               "TIME",
                                                               "WAIT"};
    if (request.empty()) return false;
    const std::string two_words = request.size() > 1 ? request[0] + ' ' + request[1].substr(0, 32) : std::string();
    if (two_words.starts_with("SET redisctl:probe:")) return false;
    if (two_words == "ACL LOG" && request.size() == 2) return false;
    if (two_words == "CLIENT KILL" && request.size() == 4 && request[2] == "ID") return false;
    return std::ranges::none_of(harmless,
                                [&](std::string_view name) { return name == request[0] || name == two_words; });
}

void Connection::ask(std::span<const Request> requests, std::string& out) {
    if (!greeted_) {
        greeted_ = true;
        if (login_) {
            Request auth{"AUTH"};
            if (!login_->user.empty()) auth.push_back(login_->user);
            auth.emplace_back(login_->password.reveal());
            out += encode(auth);
            greetings_++;
        }
        out += encode({"CLIENT", "SETNAME", name_});
        greetings_++;
    }
    for (const Request& request : requests) {
        out += encode(request);
        wanted_ += is_answered(request);
    }
}

Result<void> Connection::take_greeting(const Value& reply) {
    const bool is_auth = login_ && greetings_ == 2;
    greetings_--;
    if (!reply.is_error()) return {};
    Error error = reply_error(reply, is_auth ? "AUTH" : "CLIENT");
    // A node that accepts no clients sends one error and disconnects. Other errors of CLIENT SETNAME are ignored: the
    // name is optional, and an ACL may deny CLIENT.
    const bool turned_away = error.reason == reasons::max_clients || error.reason == reasons::denied;
    if (!turned_away && (!is_auth || (login_->found && error.reason == reasons::no_password_set))) return {};
    return fail(std::move(error));
}

Result<void> Connection::feed(std::string& in) {
    decoder_.feed(in);
    in.clear();
    for (;;) {
        TRY_ASSIGN(std::optional<Value> reply, decoder_.next());
        if (!reply) return {};
        // Before a login, Redis closes the connection at a command with over 10 words or a word over 16 KiB.
        if (reply->is_error() && reply->text.starts_with("ERR Protocol error: unauthenticated")) {
            reply->text = "NOAUTH Authentication required.";
            return fail(reply_error(*reply, "AUTH"));
        }
        if (greetings_ > 0)
            TRY(take_greeting(*reply));
        else if (replies_.size() < wanted_)
            replies_.push_back(std::move(*reply));
        else
            return fail(ErrorCode::protocol, "the node sent more replies than requests");
    }
}

std::vector<Value> Connection::take() {
    wanted_ = 0;
    return std::exchange(replies_, {});
}

}  // namespace redisctl::redis
