#include "fleet/link.h"

#include "base/hint.h"
#include "base/reasons.h"

#include <algorithm>
#include <utility>

namespace redisctl::fleet {

Link::Link(const Node& node, Dialer& dialer, Keyring& keyring, const std::string& client_name,
           Deadline connect_deadline, const std::optional<redis::Login>& login)
    : node_(&node), dialer_(dialer), line_(node, dialer, keyring, client_name, connect_deadline, *this, login) {
    dialer_.loop().add(*this);
}

Link::~Link() {
    dialer_.loop().remove(*this);
}

void Link::ask(std::span<const redis::Request> requests, bool identify) {
    result_.reset();
    sent_ = false;
    changes_ = std::ranges::any_of(requests, redis::may_change);
    if (!changes_ || !identify || identified_) return send(requests);
    deferred_.assign(requests.begin(), requests.end());
    send(std::vector<redis::Request>{{"CLIENT", "ID"}});
}

void Link::send(std::span<const redis::Request> requests) {
    asks_for_id_ = !requests.empty() && requests.front() == redis::Request{"CLIENT", "ID"};
    line_.reset_on_close(changes_);
    if (auto& connection = line_.connection()) {
        started_ = SteadyClock::now();
        connection->ask(requests, line_.out);
    } else {
        waiting_.assign(requests.begin(), requests.end());
    }
    dialer_.loop().wake(*this);
}

Result<std::vector<redis::Value>> Link::take() {
    return std::move(*result_);
}

bool Link::usable() {
    if (broken_ || !done() || !connected()) return false;
    advance();
    return !broken_;
}

void Link::say_goodbye() {
    if (!usable()) return;
    const std::vector<redis::Request> quit{{"QUIT"}};
    line_.connection()->ask(quit, line_.out);
    (void)line_.pump();  // a few bytes, which go now or never
}

net::Interest Link::interest() const {
    return broken_ ? net::Interest{} : line_.interest();
}

Deadline Link::deadline() const {
    return done() || connected() ? Deadline::never() : line_.connect_deadline();
}

void Link::finish(Result<std::vector<redis::Value>> result) {
    broken_ = !result;
    result_ = std::move(result);
    took_ = std::chrono::duration_cast<Micros>(SteadyClock::now() - started_);
    node_ = nullptr;
    if (broken_) return line_.close();
    changes_ = false;
    line_.reset_on_close(false);
}

void Link::advance() {
    if (broken_) return;
    if (done()) {
        // An idle line that says something, or ends, is of no use any more.
        const bool quiet = line_.pump().has_value() && line_.in.empty();
        if (quiet) return;
        broken_ = true;
        line_.close();
        return;
    }
    if (Result<void> moved = move(); !moved) return finish(fail(std::move(moved).error()));
    if (auto& connection = line_.connection(); connection && connection->complete()) {
        std::vector<redis::Value> replies = connection->take();
        if (asks_for_id_) {
            identified_ = true;
            if (replies.front().type == redis::Value::Type::integer) id_ = replies.front().integer;
        }
        if (deferred_.empty()) return finish(std::move(replies));
        return send(std::exchange(deferred_, {}));
    }
    if (!connected() && line_.connect_deadline().passed()) finish(fail(line_.not_connected_in_time()));
}

Result<void> Link::move() {
    const Result<void> pumped = line_.pump(waiting_);
    heard_ = heard_ || !line_.in.empty();
    line_.reset_on_close(changes_);
    sent_ = sent_ || (connected() && line_.connection() && deferred_.empty());
    auto& connection = line_.connection();
    // What came before the end of the stream counts: an -ERR and a close, for one.
    if (connection && !line_.in.empty()) TRY(connection->feed(line_.in));
    if (pumped || (connection && connection->complete())) return {};
    Error error = pumped.error();
    if (error.reason == reasons::closed && error.hint.empty() && !heard_ && !line_.encrypted())
        error.hint =
            "if it is a TLS port, add --tls; if it is a proxy such as twemproxy or HAProxy, name a server behind it\n"
            "an HAProxy without a backend closes connections; to find the cause: " +
            Hint("haproxy check", "FILE");
    return fail(std::move(error));
}

}  // namespace redisctl::fleet
