// Limits the rate of reads, and reports progress meanwhile.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "net/loop.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>

namespace redisctl::data_diff {

class Throttle {
  public:
    Throttle(net::Loop& loop, int64_t keys_per_second, std::function<void()> show_progress)
        : loop_(loop), rate_(keys_per_second), show_progress_(std::move(show_progress)) {}

    // Waits until this much reading is within the rate; each KiB counts as one more key. Errors: interrupted.
    Result<void> spend(int64_t keys, int64_t bytes = 0) {
        // Unused time is kept only briefly, so that no burst follows a slow phase.
        due_ = std::max(due_, SteadyClock::now() - Millis(100)) + Micros((keys + bytes / 1024) * 1'000'000 / rate_);
        return pause(Deadline(due_));
    }

    Result<void> pause(Deadline end) {
        if (next_progress_.passed()) {
            show_progress_();
            next_progress_ = Deadline::after(Millis(200));
        }
        return end.passed() ? Result<void>() : loop_.pause(end);
    }

  private:
    net::Loop& loop_;
    int64_t rate_;
    std::function<void()> show_progress_;
    TimePoint due_ = SteadyClock::now();
    Deadline next_progress_ = Deadline::after(Millis(200));
};

}  // namespace redisctl::data_diff
