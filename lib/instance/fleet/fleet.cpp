#include "fleet/fleet.h"

#include "base/reasons.h"
#include "fleet/link.h"
#include "fleet/moved_address.h"
#include "fleet/subscription.h"
#include "fleet/unacknowledged.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <iterator>
#include <set>

namespace redisctl::fleet {

namespace {

Error unfinished(const Result<void>& run, const Link* link, const Node& node, const Dialer& dialer) {
    if (run.error().code == ErrorCode::interrupted) return run.error();
    const std::string address = net::to_string(node.address);
    const auto timed_out = [](std::string message, std::string cause) {
        return Error{ErrorCode::timeout, std::move(message), std::move(cause), "raise --timeout", {}};
    };
    if (!link)
        return timed_out(fmt::format("{} was not queried before the timeout", address),
                         "querying the other nodes took too long");
    if (!link->connected()) {
        Error error = timed_out(fmt::format("could not connect to {} before the timeout", address), {});
        error.in_tunnel = link->awaits_tunnel();
        return error;
    }
    if (link->awaits_password())
        return timed_out(fmt::format("the password of {} was not read before the timeout", address),
                         "the API server has not returned the Secret: it is slow, or is throttling requests (429)");
    const std::string message = fmt::format("no response from {} before the timeout", address);
    if (!dialer.forwards(node) && link->is_retransmitting())
        return {ErrorCode::timeout, message, unacknowledged_cause, "check that machine and the network",
                reasons::no_answer};
    return {ErrorCode::timeout, message,
            "connected, but the node does not respond: it is frozen, or busy with a long command",
            "raise --timeout, or check the node's load", reasons::no_answer};
}

bool ask_follow_up(const Call& call, const Outcome& outcome, Link& link) {
    if (!call.follow_up || !outcome.replies) return false;
    const std::vector<redis::Request> requests = call.follow_up(*outcome.replies);
    if (requests.empty() || !link.usable()) return false;
    link.ask(requests, false);
    return true;
}

// Port-forwards that open together share the API server and the kubelets, so each can take as long as all of them.
// Those of a large batch that time out get another attempt, a few at a time. None has sent a request.
void repeat_crowded_calls(std::span<const Call> calls, std::vector<Outcome>& outcomes, const Exec& exec,
                          Deadline deadline) {
    constexpr size_t few = 16;
    if (calls.size() <= few) return;
    std::vector<size_t> late;
    for (size_t i = 0; i < calls.size(); i++) {
        auto& replies = outcomes[i].replies;
        const bool is_late = !replies && replies.error().in_tunnel && replies.error().code == ErrorCode::timeout;
        if (!is_late || calls[i].node->worker.has_failed()) continue;
        replies.error().hint = "raise --timeout";
        late.push_back(i);
    }
    for (size_t first = 0; first < late.size() && !deadline.passed(); first += few) {
        const auto group = std::span(late).subspan(first, std::min(few, late.size() - first));
        std::vector<Call> again;
        for (const size_t i : group) again.push_back(calls[i]);
        std::vector<Outcome> later = exec(again, deadline);
        const bool has_connected = std::ranges::any_of(later, &Outcome::sent);
        for (size_t i = 0; i < group.size(); i++) outcomes[group[i]] = std::move(later[i]);
        if (!has_connected) return;
    }
}

// An open connection through a jump pod must not pass for a working port-forward.
std::string route_key(const Node& node) {
    return node.jump ? node_key(node) + " via " + node.jump->pod : node_key(node);
}

// Waits for a Secret, and for nothing else.
class LoginWait final : public net::Task {
  public:
    LoginWait(const Node& node, Keyring& keyring, net::Loop& loop) : node_(node), keyring_(keyring), loop_(loop) {
        loop_.add(*this);
    }
    ~LoginWait() override {
        keyring_.forget(*this);
        loop_.remove(*this);
    }
    void advance() override {
        if (!login) login = keyring_.login(node_, *this);
    }
    net::Interest interest() const override { return {}; }

    std::optional<Result<std::optional<redis::Login>>> login;

  private:
    const Node& node_;
    Keyring& keyring_;
    net::Loop& loop_;
};

}  // namespace

bool is_login_refused(const Outcome& outcome) {
    if (!outcome.replies) return outcome.replies.error().code == ErrorCode::unauthenticated;
    return !outcome.replies->empty() && outcome.replies->front().error_word() == "NOAUTH";
}

Fleet::Fleet(Dialer& dialer, Keyring& keyring, std::string client_name)
    : dialer_(dialer), keyring_(keyring), client_name_(std::move(client_name)) {}

Fleet::~Fleet() {
    close_idle();
}

void Fleet::rename(std::string client_name) {
    close_idle();
    client_name_ = std::move(client_name);
}

void Fleet::close_idle() {
    for (const auto& [node, links] : idle_)
        for (const std::unique_ptr<Link>& link : links) link->say_goodbye();
    idle_.clear();
}

std::unique_ptr<Subscription> Fleet::subscribe(const Node& node) {
    return std::make_unique<Subscription>(node, dialer_, keyring_, client_name_);
}

std::unique_ptr<Link> Fleet::link_for(const Call& call, Deadline deadline) {
    if (keep_ && !call.login && !call.alone) {
        std::vector<std::unique_ptr<Link>>& idle = idle_[route_key(*call.node)];
        while (!idle.empty()) {
            std::unique_ptr<Link> link = std::move(idle.back());
            idle.pop_back();
            if (link->usable()) return link;
        }
    }
    return std::make_unique<Link>(*call.node, dialer_, keyring_, client_name_,
                                  Deadline::after(dialer_.connect_timeout(*call.node)).earlier(deadline), call.login);
}

bool Fleet::has_abandoned_change(const Node& node) const {
    return abandoned_.has(node_key(node));
}

Micros Fleet::round_trip(const Node& node) const {
    const auto found = round_trips_.find(node_key(node));
    return found == round_trips_.end() ? Micros(0) : found->second;
}

// Records what an exchange shows about the node, and removes the replies to `kills`.
Outcome Fleet::conclude(const Node& node, const Link* link, std::span<const redis::Request> kills, Outcome outcome) {
    const std::string key = node_key(node);
    if (outcome.replies) {
        Micros& fastest = round_trips_.try_emplace(key, outcome.took).first->second;
        fastest = std::min(fastest, outcome.took);
    }
    // Each of its other connections would cost the same timeout.
    if (!outcome.replies && is_unacknowledged(outcome.replies.error())) idle_.erase(route_key(node));
    if (!track_) return outcome;
    if (outcome.replies) {
        abandoned_.confirm(key, kills, *outcome.replies);
        outcome.replies->erase(outcome.replies->begin(), outcome.replies->begin() + std::ssize(kills));
    } else if (const std::optional<int64_t> id = link ? link->abandoned_id() : std::nullopt) {
        abandoned_.add(key, *id);
    } else if (is_refused(outcome.replies.error())) {
        abandoned_.forget(key);
    }
    return outcome;
}

void Fleet::put_away(const Call& call, std::unique_ptr<Link> link) {
    if (!keep_ || !link->usable()) return;
    if (call.login || call.alone)
        link->say_goodbye();
    else
        idle_[route_key(*call.node)].push_back(std::move(link));
}

void Fleet::pin(const Node& node, const std::string& run_id) {
    if (may_lose_address(node) && !run_id.empty() && !dialer_.is_redirected(node))
        pins_.try_emplace(node_key(node), Pin{node, run_id});
}

void Fleet::follow_pinned_process(const Node& node, Deadline deadline) {
    const auto pin = pins_.find(node_key(node));
    // An open connection stays with its process.
    if (pin == pins_.end() || std::ranges::any_of(idle_[route_key(node)], &Link::usable)) return;
    const Exec exec = [this](std::span<const Call> calls, Deadline end) { return exec_once(calls, end); };
    const std::optional<net::HostPort> found = locate_process(exec, pin->second.node, pin->second.run_id, deadline);
    if (found == node.address) return;
    pins_.erase(pin);
    if (!found) return;
    idle_.erase(route_key(node));
    dialer_.redirect(node, *found);
}

std::vector<Outcome> Fleet::exec(std::span<const Call> calls, Deadline deadline) {
    if (!pins_.empty())
        for (const Call& call : calls) follow_pinned_process(*call.node, deadline);
    std::vector<Outcome> outcomes = exec_once(calls, deadline);
    repeat_crowded_calls(calls, outcomes, std::bind_front(&Fleet::exec_once, this), deadline);
    for (;;) {
        std::vector<Call> again;
        std::vector<size_t> places;
        std::set<std::string> with_next;
        for (size_t i = 0; i < calls.size(); i++) {
            if (calls[i].login || !is_login_refused(outcomes[i])) continue;
            const std::string key = node_key(*calls[i].node);
            if (!with_next.contains(key) && !keyring_.try_next(*calls[i].node)) continue;
            with_next.insert(key);
            idle_.erase(route_key(*calls[i].node));
            again.push_back(calls[i]);
            places.push_back(i);
        }
        if (again.empty()) return outcomes;
        std::vector<Outcome> later = exec_once(again, deadline);
        for (size_t i = 0; i < places.size(); i++) outcomes[places[i]] = std::move(later[i]);
    }
}

Result<std::vector<Outcome>> Fleet::exec_unless_interrupted(std::span<const Call> calls, Deadline deadline) {
    std::vector<Outcome> outcomes = exec(calls, deadline);
    for (const Outcome& outcome : outcomes)
        if (!outcome.replies && outcome.replies.error().code == ErrorCode::interrupted)
            return fail(outcome.replies.error());
    return outcomes;
}

std::vector<Outcome> Fleet::exec_once(std::span<const Call> calls, Deadline deadline) {
    std::vector<std::unique_ptr<Link>> links(calls.size());
    std::vector<std::optional<Outcome>> outcomes(calls.size());
    std::vector<std::vector<redis::Request>> kills(calls.size());
    std::vector<size_t> active;
    size_t next = 0;
    const auto progress = [&] {
        std::erase_if(active, [&](size_t i) {
            if (!links[i]->done()) return false;
            if (outcomes[i]) {
                if (Result<std::vector<redis::Value>> more = links[i]->take())
                    std::ranges::move(*more, std::back_inserter(*outcomes[i]->replies));
            } else {
                outcomes[i] = conclude(*calls[i].node, links[i].get(), kills[i],
                                       {links[i]->take(), links[i]->took(), links[i]->sent()});
                if (ask_follow_up(calls[i], *outcomes[i], *links[i])) return false;
            }
            // A connection logs in only once, so it could not use a password that is found later.
            if (is_login_refused(*outcomes[i]))
                links[i].reset();
            else
                put_away(calls[i], std::move(links[i]));
            return true;
        });
        for (; next < calls.size() && active.size() < dialer_.in_flight(); next++) {
            if (const std::optional<Error>& dead = calls[next].node->not_running) {
                outcomes[next] = Outcome{fail(*dead)};
                continue;
            }
            links[next] = link_for(calls[next], deadline);
            if (track_ && !calls[next].login) kills[next] = abandoned_.kills(node_key(*calls[next].node));
            if (kills[next].empty()) {
                links[next]->ask(calls[next].requests, track_);
            } else {
                std::vector<redis::Request> batch = kills[next];
                batch.insert(batch.end(), calls[next].requests.begin(), calls[next].requests.end());
                links[next]->ask(batch, track_);
            }
            active.push_back(next);
        }
        return active.empty() && next == calls.size();
    };
    const Result<void> run = dialer_.loop().run(progress, deadline);

    std::vector<Outcome> result;
    result.reserve(calls.size());
    for (size_t i = 0; i < calls.size(); i++) {
        if (!outcomes[i]) {
            const Link* link = links[i].get();
            const bool late = link != nullptr && link->done();
            const bool sent = link != nullptr && link->sent();
            outcomes[i] = late ? Outcome{links[i]->take(), link->took(), sent}
                               : Outcome{fail(unfinished(run, link, *calls[i].node, dialer_)), {}, sent};
            outcomes[i] = conclude(*calls[i].node, link, kills[i], std::move(*outcomes[i]));
        }
        if (auto& replies = outcomes[i]->replies; !replies && calls[i].node->kind == NodeKind::sentinel)
            replies.error() = redis::as_sentinel_error(std::move(replies.error()));
        if (auto& replies = outcomes[i]->replies; !replies && !calls[i].login)
            keyring_.explain_rejection(*calls[i].node, replies.error());
        result.push_back(std::move(*outcomes[i]));
    }
    return result;
}

Result<std::optional<redis::Login>> Fleet::login(const Node& node, Deadline deadline) {
    LoginWait wait(node, keyring_, dialer_.loop());
    TRY(dialer_.loop().run([&] { return wait.login.has_value(); }, deadline));
    return *wait.login;
}

}  // namespace redisctl::fleet
