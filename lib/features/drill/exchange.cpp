#include "drill/exchange.h"

#include <utility>
#include <vector>

namespace redisctl::drill {

namespace {

// A typical client timeout.
constexpr Millis gives_up_after{500};

}  // namespace

void Exchange::ask(const redis::Request& words, TimePoint now) {
    if (!line_) line_ = context_->pipeline(*node_, {});
    // hear() reports a send error.
    (void)line_->put(redis::encode(words));
    waits_ = true;
    asked_at_ = now;
}

std::optional<Result<redis::Value>> Exchange::hear(TimePoint now) {
    if (!line_) return std::nullopt;
    // Replies received before the connection broke are still valid.
    Result<std::vector<redis::Value>> replies = line_->take();
    if (replies && !replies->empty()) {
        waits_ = false;
        return std::move(replies->back());
    }
    Result<void> there = line_->put({});
    if (there && !(has_timeout_ && waits_ && now - asked_at_ > gives_up_after)) return std::nullopt;
    line_.reset();
    waits_ = false;
    if (there) return fail(ErrorCode::timeout, node_->name + " does not respond");
    return fail(std::move(there).error());
}

}  // namespace redisctl::drill
