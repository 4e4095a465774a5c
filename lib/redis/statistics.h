// A node's counters, slow log and latency events at one moment. Pure.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "redis/codec.h"
#include "redis/info_fields.h"
#include "redis/value.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace redisctl::redis {

// An entry of SLOWLOG GET. Passwords in its arguments are hidden.
struct SlowCommand {
    int64_t id = 0, time = 0, micros = 0;
    Request command;
    std::string client, client_name;
};

// An entry of LATENCY LATEST.
struct LatencyEvent {
    std::string name;  // "fork", "aof-write", "expire-cycle" …
    int64_t time = 0, millis = 0;
};

struct Statistics {
    TimePoint read_at;
    InfoFields info;
    // These are empty if they were not requested, or the node refused.
    std::vector<SlowCommand> slow_log = {};  // newest first
    std::vector<LatencyEvent> latency_events = {};
    std::optional<int64_t> newest_link_seconds = {};  // the age of the newest connection from a replica
    std::optional<int64_t> aof_rewrite_percentage = {};
};

// Errors: an error reply, protocol.
Result<std::vector<SlowCommand>> read_slow_log(const Value& reply);

// Requests for what INFO omits about stalls, and the reader of their replies.
inline constexpr int slow_log_entries = 32;
std::vector<Request> stall_requests();
void read_stalls(std::span<const Value> replies, Statistics& statistics);

}  // namespace redisctl::redis
