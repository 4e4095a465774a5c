// Sends requests in batches, with as many unanswered as the link needs to stay busy. More would only delay Ctrl-C.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "fleet/pipeline.h"
#include "redis/value.h"

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl {

// Errors of all methods: those of the pipeline and of the receiver.
class RequestWindow {
  public:
    using Receiver = std::function<Result<void>(const std::vector<redis::Value>&)>;
    RequestWindow(std::unique_ptr<fleet::Pipeline> pipeline, Receiver receive)
        : pipeline_(std::move(pipeline)), receive_(std::move(receive)) {}

    // The caller appends a request here, or with write() if it may be large, and then calls end_request().
    std::string& out() { return out_; }
    Result<void> write(std::string_view bytes);
    // Waits while the window is full.
    Result<void> end_request();
    // Sends everything, and passes at least so many replies to the receiver.
    Result<void> receive(uint64_t at_least);

    uint64_t unanswered() const { return requests_ - replies_; }
    uint64_t written_bytes() const { return sent_bytes_ + out_.size(); }
    uint64_t sent_bytes() const { return sent_bytes_; }

  private:
    // The counters at its end.
    struct Batch {
        uint64_t requests, bytes;
        TimePoint sent_at;
    };

    Result<void> flush();
    void resize_after(const Batch& answered);

    std::unique_ptr<fleet::Pipeline> pipeline_;
    Receiver receive_;
    std::string out_;
    std::deque<Batch> batches_;
    uint64_t requests_ = 0, replies_ = 0;
    uint64_t sent_bytes_ = 0, batched_bytes_ = 0, answered_bytes_ = 0;
    uint64_t window_bytes_ = 1u << 20;
    SteadyClock::duration fastest_ = SteadyClock::duration::max();
};

}  // namespace redisctl
