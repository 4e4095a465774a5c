#include "changes/executor/actions.h"
#include "redis/reply_error.h"
#include "redis/sentinel_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace redisctl::changes {

namespace {

constexpr Millis hello_request_timeout{1'000};
constexpr Millis hello_retry_interval{100};

class SentinelNotifier {
  public:
    SentinelNotifier(InstanceClient& client, NotifySentinels notification, const Reverify& reverify)
        : client_(client), notification_(std::move(notification)), reverify_(reverify) {}

    Result<void> run() {
        const Deadline stable = Deadline::after(Millis(notification_.stable_ms));
        const Deadline end = Deadline::after(Millis(notification_.stable_ms + notification_.timeout_ms));
        for (;;) {
            TRY(notify());
            const size_t count = notification_.words.size();
            const bool majority = !notification_.all && 2 * agreeing_.size() > count;
            // A silent Sentinel learns the new master from its peers.
            const bool settled = agreeing_.size() == count || (majority && agreeing_.size() + silent_ == count);
            if ((settled && stable.passed()) || (majority && end.passed())) return {};
            if (end.passed()) break;
            TRY(client_.pause(hello_retry_interval));
        }
        return fail(ErrorCode::timeout,
                    notification_.all
                        ? fmt::format("some Sentinels do not report {} as the master", notification_.node)
                        : fmt::format("most Sentinels do not report {} as the master", notification_.node),
                    fmt::format("{}", fmt::join(objections_, ", ")), Hint("status"));
    }

  private:
    // Sends a hello to each Sentinel that does not agree yet, and asks each for its master in the same round trip.
    Result<void> notify() {
        std::vector<Ask> asks;
        for (const NotifySentinels::Hello& word : notification_.words) {
            Ask& ask = asks.emplace_back(Ask{word.sentinel, {}});
            if (!agreeing_.contains(word.sentinel) && !refusing_.contains(word.sentinel))
                ask.requests = hello_commands(notification_, word);
            ask.requests.push_back({"SENTINEL", "MASTER", notification_.master});
        }
        const std::vector<Answer> answers = client_.ask(asks, Deadline::after(hello_request_timeout));
        agreeing_.clear();
        objections_.clear();
        silent_ = 0;
        for (size_t i = 0; i < answers.size(); i++) TRY(take(notification_.words[i], answers[i]));
        return {};
    }

    Result<void> take(const NotifySentinels::Hello& word, const Answer& answer) {
        if (!answer) {
            silent_++;
            objections_.push_back(fmt::format("{}: {}", word.sentinel, answer.error().message));
            return {};
        }
        if (answer->size() > 1 && answer->front().is_error()) {
            Error error = redis::reply_error(answer->front(), "PUBLISH");
            error.message = fmt::format("{}: {}", word.sentinel, error.message);
            if (notification_.all) return fail(std::move(error));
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
            std::ranges::find(notification_.addresses, address) != notification_.addresses.end()) {
            agreeing_.insert(word.sentinel);
            return {};
        }
        objections_.push_back(fmt::format("{} reports {} as the master", word.sentinel, address));
        if (epoch < notification_.epoch || word.host.empty()) return {};
        // A later failover to a third node is not overruled.
        if (named->host != word.from_host || port != word.from_port)
            return fail(
                ErrorCode::conflict, fmt::format("{} reports a different master", word.sentinel),
                fmt::format("it reports {} as the master (epoch {}), although it was notified that {} is the master",
                            address, epoch, notification_.node),
                Hint("status"));
        if (refusing_.contains(word.sentinel)) return {};
        // The Sentinels may have elected the old master again.
        if (reverify_) TRY(reverify_());
        notification_.epoch = epoch + 1;
        return {};
    }

    InstanceClient& client_;
    NotifySentinels notification_;
    const Reverify& reverify_;
    std::set<std::string> agreeing_, refusing_;  // refusing: an ACL or rename-command denies the hello
    size_t silent_ = 0;
    std::vector<std::string> objections_;
};

}  // namespace

Result<void> notify_sentinels(InstanceClient& client, NotifySentinels notification, const Reverify& reverify) {
    return SentinelNotifier(client, std::move(notification), reverify).run();
}

}  // namespace redisctl::changes
