// One server's save in the background, BGSAVE or BGREWRITEAOF: how it is begun, and by what it is known to be over. The
// server says how that went only when it is asked.
#pragma once

#include "base/result.h"
#include "redis/codec.h"
#include "redis/node_view.h"
#include "redis/value.h"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace redisctl {

// Fields of INFO persistence: redis src/server.c genRedisInfoString.
struct SavingKind {
    redis::Request command;
    std::string_view running, status, seconds, bytes;
    std::string_view what;
};
inline const SavingKind snapshot_saving{{"BGSAVE", "SCHEDULE"},     "rdb_bgsave_in_progress", "rdb_last_bgsave_status",
                                        "rdb_last_bgsave_time_sec", "rdb_last_cow_size",      "the snapshot"};
inline const SavingKind rewrite_saving{
    {"BGREWRITEAOF"},    "aof_rewrite_in_progress", "aof_last_bgrewrite_status", "aof_last_rewrite_time_sec",
    "aof_last_cow_size", "the AOF rewrite"};

// joined: one was under way already, and holds what was there when it began.
enum class SavingState { unknown, started, scheduled, joined, done, failed };
std::string_view name_of(SavingState state);

struct Saving {
    redis::Role role = redis::Role::unknown;
    SavingState state = SavingState::unknown;
    int64_t last_save = 0;  // before, by the server's clock, in seconds
    // What was under way left no file: a copy for a replica, which looks the same. It has to be begun again.
    bool begin_again = false;
    bool seen_running = false;
    int silent = 0;  // looks without an answer, one after the other
    std::optional<int64_t> seconds, bytes;
    std::optional<Error> error;

    bool under_way() const;
};

// What is sent, and what its replies say.
std::vector<redis::Request> requests_to_begin(const SavingKind& kind);
void take_start(const SavingKind& kind, Saving& saving, const Result<std::vector<redis::Value>>& replies);

// While it is under way, again and again: what is sent, and what its replies say.
std::vector<redis::Request> requests_to_look(const SavingKind& kind, const Saving& saving);
void look_at(const SavingKind& kind, Saving& saving, const Result<std::vector<redis::Value>>& replies);

}  // namespace redisctl
