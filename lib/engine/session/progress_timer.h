// Repeats the progress line of a command that has no terminal, also while the command only waits.
#pragma once

#include "base/time.h"
#include "net/loop.h"
#include "output/messages.h"

namespace redisctl {

class ProgressTimer final : public net::Task {
  public:
    // Both must outlive it.
    ProgressTimer(net::Loop& loop, output::Messages& messages) : loop_(loop), messages_(messages) { loop_.add(*this); }
    ~ProgressTimer() override { loop_.remove(*this); }
    ProgressTimer(const ProgressTimer&) = delete;
    ProgressTimer& operator=(const ProgressTimer&) = delete;

    void advance() override { messages_.log_progress(); }
    net::Interest interest() const override { return {}; }
    Deadline deadline() const override { return messages_.next_progress_line(); }

  private:
    net::Loop& loop_;
    output::Messages& messages_;
};

}  // namespace redisctl
