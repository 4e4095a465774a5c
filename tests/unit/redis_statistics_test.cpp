#include "redis/statistics.h"

#include <doctest/doctest.h>

#include <memory>

using namespace redisctl;

TEST_CASE("A single field of INFO has the value that parsing all fields gives") {
    const redis::StatisticsReplies replies{
        {},
        "# Memory\r\nused_memory_rss:7\r\nused_memory:5\r\nmaxmemory_policy:noeviction\r\n\r\n"
        "# Persistence\r\nrdb_last_bgsave_time_sec:-1\r\naof_enabled:0"};
    redis::NodeView view;
    CHECK(!redis::info_count(view, "used_memory"));

    view.statistics = std::make_shared<const redis::StatisticsReplies>(replies);
    const redis::InfoFields all = redis::parse_statistics(replies).info;
    for (const char* field : {"used_memory", "memory", "maxmemory", "rdb_last_bgsave_time_sec", "aof_enabled"})
        CHECK(redis::info_count(view, field) == redis::count_of(all, field));
    CHECK(redis::info_count(view, "used_memory") == 5);
    CHECK(redis::info_count(view, "aof_enabled") == 0);
}
