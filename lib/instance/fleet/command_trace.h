// Traces the commands of one connection for -vv. It reads the bytes on the wire, so that no sender can be forgotten.
// Commands that leave together are one line, which lasts until their last reply. Arguments are never shown.
#pragma once

#include "base/trace.h"
#include "redis/codec.h"

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

namespace redisctl::fleet {

class CommandTrace {
  public:
    explicit CommandTrace(std::string node) : node_(std::move(node)) {}

    // The output buffer, which begins with what was left unsent the last time.
    void sending(std::string_view bytes);
    void left_unsent(size_t bytes) { unsent_ = bytes; }
    void received(std::string_view bytes);

  private:
    struct Batch {
        trace::Span span;
        size_t missing_replies = 0;
        std::string result = "ok";
    };

    void stop();

    std::string node_;
    redis::Decoder requests_, replies_;
    std::deque<Batch> pending_;
    size_t unsent_ = 0;
    bool is_streaming_ = false;  // after PSYNC, MONITOR or a subscription, what arrives answers no command
    bool has_stopped_ = false;
};

}  // namespace redisctl::fleet
