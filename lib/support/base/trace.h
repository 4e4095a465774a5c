// The trace of -vv: one line for each request, with its duration. Callers must pass no secret, key or value.
#pragma once

#include "base/time.h"

#include <functional>
#include <string>
#include <string_view>

namespace redisctl::trace {

// Tracing is on while a sink exists. It is global because every connection of the process reports to it.
class Sink {
  public:
    explicit Sink(std::function<void(std::string_view)> write_line);
    ~Sink();
    Sink(const Sink&) = delete;
    Sink& operator=(const Sink&) = delete;

    void write(TimePoint started, std::string_view request, std::string_view result) const;

  private:
    std::function<void(std::string_view)> write_line_;
    TimePoint created_ = SteadyClock::now();
};

bool is_enabled();

// One request. If it is destroyed before its end, it reports that there was no reply.
class Span {
  public:
    Span() = default;
    ~Span();
    Span(const Span&) = delete;
    Span& operator=(const Span&) = delete;

    void begin(std::string request);
    // Does nothing unless the span has begun.
    void end(std::string_view result);

  private:
    std::string request_;
    TimePoint started_;
};

}  // namespace redisctl::trace
