// One question to one server, asked again and again by itself: a silent server delays no answer of the others.
#pragma once

#include "drill/exchange.h"

#include <utility>

namespace redisctl::drill {

class Question {
  public:
    // Context and node outlive it. `between`: an answer and the next time that it is asked.
    Question(Context& context, const fleet::Node& node, redis::Request words, Millis between)
        : exchange_(context, node), words_(std::move(words)), between_(between) {}

    const fleet::Node& node() const { return exchange_.node(); }

    // Goes on with it. The answer that has come since the last call, if any. Errors: those of Exchange::hear.
    std::optional<Result<redis::Value>> tick(TimePoint now) {
        if (!exchange_.waits()) {
            if (now >= next_at_) exchange_.ask(words_, now);
            return std::nullopt;
        }
        std::optional<Result<redis::Value>> answer = exchange_.hear(now);
        if (answer) next_at_ = now + between_;
        return answer;
    }

  private:
    Exchange exchange_;
    redis::Request words_;
    Millis between_;
    TimePoint next_at_{};
};

}  // namespace redisctl::drill
