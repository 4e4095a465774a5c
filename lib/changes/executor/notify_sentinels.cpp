#include "changes/executor/actions.h"
#include "redis/reply_error.h"
#include "redis/sentinel_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace redisctl::changes {

namespace {

constexpr Millis hello_answered_in{1'000};
constexpr Millis again_after{100};

class SentinelNotifier {
  public:
    SentinelNotifier(InstanceClient& client, TellSentinels tell) : client_(client), tell_(std::move(tell)) {}

    Result<void> run() {
        const Deadline stable = Deadline::after(Millis(tell_.stable_ms));
        const Deadline end = Deadline::after(Millis(tell_.stable_ms + tell_.timeout_ms));
        for (;;) {
            TRY(notify());
            const size_t count = tell_.words.size();
            const bool majority = !tell_.all && 2 * agreeing_.size() > count;
            // One that does not answer learns it from its peers.
            const bool settled = agreeing_.size() == count || (majority && agreeing_.size() + silent_ == count);
            if ((settled && stable.passed()) || (majority && end.passed())) return {};
            if (end.passed()) break;
            TRY(client_.pause(again_after));
        }
        return fail(ErrorCode::timeout,
                    fmt::format("{} Sentinels do not name {}", tell_.all ? "some" : "most", tell_.node),
                    fmt::format("{}", fmt::join(objections_, ", ")), "redisctl status");
    }

  private:
    // A hello to each that does not agree yet, and in the same round trip the question whom it names.
    Result<void> notify() {
        std::vector<Ask> asks;
        for (const TellSentinels::Word& word : tell_.words) {
            Ask& ask = asks.emplace_back(Ask{word.sentinel, {}});
            if (!agreeing_.contains(word.sentinel) && !refusing_.contains(word.sentinel))
                ask.requests = hello_commands(tell_, word);
            ask.requests.push_back({"SENTINEL", "MASTER", tell_.master});
        }
        const std::vector<Answer> answers = client_.ask(asks, Deadline::after(hello_answered_in));
        agreeing_.clear();
        objections_.clear();
        silent_ = 0;
        for (size_t i = 0; i < answers.size(); i++) TRY(take(tell_.words[i], answers[i]));
        return {};
    }

    Result<void> take(const TellSentinels::Word& word, const Answer& answer) {
        if (!answer) {
            silent_++;
            objections_.push_back(fmt::format("{}: {}", word.sentinel, answer.error().message));
            return {};
        }
        if (answer->size() > 1 && answer->front().is_error()) {
            Error error = redis::reply_error(answer->front(), "PUBLISH");
            error.message = fmt::format("{}: {}", word.sentinel, error.message);
            if (tell_.all) return fail(std::move(error));
            refusing_.insert(word.sentinel);
        }
        // Between an operator's SENTINEL REMOVE and SENTINEL MONITOR it knows no master.
        const Result<redis::SentinelMaster> named = redis::parse_sentinel_master(answer->back());
        if (!named) {
            objections_.push_back(fmt::format("{}: {}", word.sentinel, named.error().message));
            return {};
        }
        const int64_t port = named->port.value_or(0), epoch = named->config_epoch.value_or(0);
        const std::string address = fmt::format("{}:{}", named->host, port);
        if ((named->host == word.host && port == word.port) ||
            std::ranges::find(tell_.addresses, address) != tell_.addresses.end()) {
            agreeing_.insert(word.sentinel);
            return {};
        }
        objections_.push_back(fmt::format("{} names {}", word.sentinel, address));
        if (epoch < tell_.epoch || word.host.empty()) return {};
        // A later failover to a third node is not overruled.
        if (named->host != word.from_host || port != word.from_port)
            return fail(ErrorCode::conflict, fmt::format("{} names a different master", word.sentinel),
                        fmt::format("it names {} with epoch {}, but was told that {} is the master", address, epoch,
                                    tell_.node),
                        "redisctl status");
        if (refusing_.contains(word.sentinel)) return {};
        tell_.epoch = epoch + 1;
        return {};
    }

    InstanceClient& client_;
    TellSentinels tell_;
    std::set<std::string> agreeing_, refusing_;  // refusing: an ACL or rename-command denies the hello
    size_t silent_ = 0;
    std::vector<std::string> objections_;
};

}  // namespace

Result<void> tell_sentinels(InstanceClient& world, TellSentinels tell) {
    return SentinelNotifier(world, std::move(tell)).run();
}

}  // namespace redisctl::changes
