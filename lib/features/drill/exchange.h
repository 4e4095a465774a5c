// A non-blocking connection to one server, with one request in flight. The caller polls it every few milliseconds.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "fleet/node.h"
#include "fleet/pipeline.h"
#include "redis/codec.h"
#include "session/context.h"

#include <memory>
#include <optional>
#include <utility>

namespace redisctl::drill {

class Exchange {
  public:
    // `context` and `node` must outlive the exchange.
    Exchange(Context& context, const fleet::Node& node) : context_(&context), node_(&node) {}

    // From now on it waits for an answer as long as the connection is open.
    void disable_timeout() { has_timeout_ = false; }

    const fleet::Node& node() const { return *node_; }
    bool waits() const { return waits_; }  // for an answer
    TimePoint asked_at() const { return asked_at_; }

    // Connects first where that is needed.
    void ask(const redis::Request& words, TimePoint now);
    // Returns the reply, once. Errors: the connection broke, even while idle; timeout, after 500 ms without a reply.
    // After an error the next request reconnects.
    std::optional<Result<redis::Value>> hear(TimePoint now);

  private:
    Context* context_;
    const fleet::Node* node_;
    std::unique_ptr<fleet::Pipeline> line_;
    bool waits_ = false, has_timeout_ = true;
    TimePoint asked_at_{};
};

// Repeats one request on its own connection, so that a silent server delays no other answer.
class Question {
  public:
    // `context` and `node` must outlive it. `between`: the delay from a reply to the next request.
    Question(Context& context, const fleet::Node& node, redis::Request words, Millis between)
        : exchange_(context, node), words_(std::move(words)), between_(between) {}

    const fleet::Node& node() const { return exchange_.node(); }

    // Advances the polling. Returns the reply that has arrived since the last call, if any. Errors: those of
    // Exchange::hear.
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
