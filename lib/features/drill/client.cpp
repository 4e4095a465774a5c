#include "drill/client.h"

#include "base/text.h"
#include "redis/codec.h"

#include <algorithm>
#include <utility>

namespace redisctl::drill {

namespace {

constexpr Millis between_requests{10}, between_tries{10};

}  // namespace

Client::Client(Context& context, const AddressTracker& tracker, Way way, Does does, std::string prefix)
    : context_(context), tracker_(tracker), way_(std::move(way)), does_(does), prefix_(std::move(prefix)) {
    if (way_.fixed) return;
    for (const fleet::Node& sentinel : tracker.sentinels())
        sentinels_.emplace_back(context, sentinel,
                                redis::Request{"SENTINEL", "GET-MASTER-ADDR-BY-NAME", way_.master_name}, between_tries);
    named_.resize(sentinels_.size());
}

void Client::tick(TimePoint now) {
    const auto answered = std::ranges::find_if(tries_, [&](Try& one) { return hear(one, now); });
    if (answered != tries_.end()) {
        // Keep the connection that answers first, and drop the others.
        Try kept = std::move(*answered);
        tries_.clear();
        tries_.push_back(std::move(kept));
        std::ranges::fill(named_, std::nullopt);
    }
    std::erase_if(tries_, [&](const Try& one) { return one.failed && now - one.exchange.asked_at() >= between_tries; });
    if (tries_.size() == 1 && !tries_.front().failed && !tries_.front().exchange.waits()) {
        if (now - tries_.front().exchange.asked_at() >= between_requests) ask(tries_.front(), now);
        return;
    }
    look_for_master(now);
}

void Client::end() {
    tries_.clear();
    sentinels_.clear();
}

// True if a reply has arrived and is not an error.
bool Client::hear(Try& one, TimePoint now) {
    if (one.failed) return false;
    const std::optional<Result<redis::Value>> reply = one.exchange.hear(now);
    if (!reply) return false;
    if (!*reply || (*reply)->is_error()) {
        answers_.refusals[*reply ? std::string((*reply)->error_word()) : std::string(reply->error().name())]++;
        one.failed = !(way_.keeps_connection && one.served && *reply);
        return false;
    }
    one.served = true;
    if (way_.keeps_connection) one.exchange.disable_timeout();
    answers_.times.push_back(now);
    if (does_ == Does::writes) answers_.numbers.push_back(one.number);
    return true;
}

void Client::ask(Try& one, TimePoint now) {
    one.number = does_ == Does::writes ? ++number_ : 0;
    one.exchange.ask(does_ == Does::writes ? redis::Request{"SET", key(one.number), "1", "EX", "3600"}
                                           : redis::Request{"GET", key(0)},
                     now);
}

void Client::look_for_master(TimePoint now) {
    if (way_.fixed) return try_at(*way_.fixed, now);
    // Client libraries leave a working master only when the connection breaks or they give up on it.
    if (std::ranges::any_of(tries_, [](const Try& one) { return one.served && !one.failed; })) return;
    for (size_t i = 0; i < sentinels_.size(); i++) {
        const std::optional<Result<redis::Value>> reply = sentinels_[i].tick(now);
        if (!reply) continue;
        named_[i].reset();
        if (!*reply || (*reply)->elements.size() != 2) continue;
        const std::string& host = (*reply)->elements[0].text;
        const int64_t port = parse_int((*reply)->elements[1].text).value_or(0);
        named_[i] = tracker_.node_at({host, static_cast<uint16_t>(port)}, sentinels_[i].node());
    }
    for (const std::optional<fleet::Node>& place : named_)
        if (place) try_at(*place, now);
}

// Starts an attempt, unless one to this address is running or has just failed.
void Client::try_at(const fleet::Node& place, TimePoint now) {
    if (std::ranges::any_of(tries_, [&](const Try& one) { return one.to->address == place.address; })) return;
    auto to = std::make_unique<fleet::Node>(place);
    Exchange exchange(context_, *to);
    Try one{std::move(to), std::move(exchange)};
    ask(one, now);
    tries_.push_back(std::move(one));
}

}  // namespace redisctl::drill
