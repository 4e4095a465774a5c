#include "base/trace.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

namespace redisctl::trace {

namespace {

const Sink*& active_sink() {
    static const Sink* sink = nullptr;
    return sink;
}

}  // namespace

Sink::Sink(std::function<void(std::string_view)> write_line) : write_line_(std::move(write_line)) {
    active_sink() = this;
}

Sink::~Sink() {
    active_sink() = nullptr;
}

void Sink::write(TimePoint started, std::string_view request, std::string_view result) const {
    const std::chrono::duration<double> start = started - created_;
    const std::chrono::duration<double, std::milli> duration = SteadyClock::now() - started;
    write_line_(fmt::format("trace +{:.3f}s {:7.1f} ms  {}: {}", start.count(), duration.count(), request, result));
}

bool is_enabled() {
    return active_sink() != nullptr;
}

Span::~Span() {
    end("no reply");
}

void Span::begin(std::string request) {
    request_ = std::move(request);
    started_ = SteadyClock::now();
}

void Span::end(std::string_view result) {
    if (is_enabled() && !request_.empty()) active_sink()->write(started_, request_, result);
    request_.clear();
}

}  // namespace redisctl::trace
