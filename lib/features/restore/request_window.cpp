#include "restore/request_window.h"

#include <algorithm>

namespace redisctl {

namespace {

constexpr size_t request_batch_bytes = 128u << 10;
constexpr uint64_t smallest_window = 512u << 10, largest_window = 16u << 20;
constexpr uint64_t most_unanswered_requests = 50'000;  // bounds the memory of their replies
constexpr Millis tolerated_queueing{100};

}  // namespace

Result<void> RequestWindow::flush() {
    if (out_.empty()) return {};
    sent_bytes_ += out_.size();
    Result<void> sent = pipeline_->put(out_);
    out_.clear();
    return sent;
}

Result<void> RequestWindow::write(std::string_view bytes) {
    while (bytes.size() >= request_batch_bytes) {
        const std::string_view slice = bytes.substr(0, smallest_window);
        TRY(flush());
        sent_bytes_ += slice.size();
        TRY(pipeline_->put(slice));
        bytes.remove_prefix(slice.size());
    }
    out_ += bytes;
    return out_.size() < 2 * request_batch_bytes ? Result<void>{} : flush();
}

Result<void> RequestWindow::end_request() {
    requests_++;
    const uint64_t bytes = sent_bytes_ + out_.size();
    if (bytes - batched_bytes_ < request_batch_bytes) return {};
    batched_bytes_ = bytes;
    batches_.push_back({requests_, bytes, SteadyClock::now()});
    TRY(receive(0));
    // One request may be larger than the window, and the server should already have the next one when it is done.
    const auto is_full = [&] {
        return bytes - answered_bytes_ > window_bytes_ || unanswered() > most_unanswered_requests;
    };
    while (batches_.size() > 1 && is_full()) TRY(receive(batches_.front().requests - replies_));
    return {};
}

Result<void> RequestWindow::receive(uint64_t at_least) {
    TRY(flush());
    const uint64_t goal = replies_ + at_least;
    do {
        TRY_ASSIGN(const std::vector<redis::Value> replies, pipeline_->take(replies_ < goal ? 1 : 0));
        if (replies.size() > unanswered()) return fail(ErrorCode::protocol, "the node sent more replies than requests");
        replies_ += replies.size();
        for (; !batches_.empty() && batches_.front().requests <= replies_; batches_.pop_front())
            resize_after(batches_.front());
        if (!replies.empty()) TRY(receive_(replies));
    } while (replies_ < goal);
    return {};
}

// The window doubles with each round trip, until the requests begin to queue.
void RequestWindow::resize_after(const Batch& answered) {
    const uint64_t bytes = answered.bytes - answered_bytes_;
    answered_bytes_ = answered.bytes;
    const auto took = SteadyClock::now() - answered.sent_at;
    fastest_ = std::min(fastest_, took);
    if (took < 2 * fastest_ + tolerated_queueing)
        window_bytes_ = std::min(largest_window, window_bytes_ + bytes);
    else
        window_bytes_ -= std::min(bytes / 2, window_bytes_ - smallest_window);
}

}  // namespace redisctl
