#include "base/text.h"
#include "redis/codec.h"
#include "restore/eviction_watch.h"
#include "restore/key_places.h"
#include "restore/replay_filter.h"
#include "restore/value_summary.h"
#include "restore/write_batches.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

using namespace redisctl;

namespace {

std::string stream_of(std::string_view commands) {
    std::string text;
    for (const std::string_view command : split(commands, ';')) {
        const auto words = split(trim(command), ' ');
        text += redis::encode(redis::Request(words.begin(), words.end()));
    }
    return text;
}

// At the time 100.
std::string remaining(std::string_view commands) {
    return filter_deletions(stream_of(commands), 100)->text;
}

}  // namespace

TEST_CASE("A filtered replay removes nothing") {
    CHECK(remaining("unlink a b; RPOP q; LMOVE q r LEFT LEFT; FLUSHDB; JSON.DEL j; XGROUP SETID s g 0").empty());
    CHECK(remaining("PEXPIREAT a 99; SET b 1 PXAT 99; RESTORE c 99 x REPLACE ABSTTL; HSETEX h PXAT 9 FIELDS 1 f v")
              .empty());
    CHECK(remaining("SADD s a; SPEXPIREAT s 9 MEMBERS 1 b; SADDEX s PXAT 9 MEMBERS 1 c") == stream_of("SADD s a"));
    const char* harmless = "MULTI; SET a 1 PXAT 101; SET PXAT 1; XGROUP CREATE s g 0; RESTORE c 0 x ABSTTL; EXEC";
    CHECK(remaining(harmless) == stream_of(harmless));
}

TEST_CASE("A filtered replay leaves no key behind that was released or has expired") {
    CHECK(remaining("SET lock 1; DEL lock; INCR rate; PEXPIREAT rate 50; INCR rate").empty());
    CHECK(remaining("SET a 1; BLESS SET a NO-EVICT; DEL a").empty());
    CHECK(remaining("SET a 1; DEL a; SET a 2") == stream_of("SET a 2"));
    CHECK(remaining("SET 1 a; SELECT 1; DEL 1") == stream_of("SET 1 a; SELECT 1"));
    CHECK(remaining("SET a 1 PXAT 50; PEXPIREAT a 200") == stream_of("SET a 1; PEXPIREAT a 200"));
    CHECK(remaining("SADD t 1; SUNIONSTORE s s t; DEL t") == stream_of("SADD t 1; SUNIONSTORE s s t"));
}

TEST_CASE("A filtered replay removes nothing as a side effect") {
    CHECK(remaining("SINTERSTORE s a b; ZRANGESTORE z a 0 1; SORT a STORE l; PEXPIREAT session 200").empty());
    CHECK(remaining("XADD s MAXLEN = 5 LIMIT 9 1-1 MINID 2 f v; XADD s NOMKSTREAM minid 1-0 1-2 f v") ==
          stream_of("XADD s 1-1 MINID 2 f v; XADD s NOMKSTREAM 1-2 f v"));
    const char* own_expiries = "HSET h f v; PEXPIREAT h 200; MSET a 1 b 2; PEXPIREAT b 200";
    CHECK(remaining(own_expiries) == stream_of(own_expiries));
}

TEST_CASE("A filtered replay names the keys that get only a part of a change") {
    const auto filtered = filter_deletions(stream_of("DEL l a; RPUSH l 1; SET a 1; SET tmp 1; RENAME tmp b"), 100);
    CHECK(filtered->keys_to_check == std::set<std::string>{"l", "tmp"});
}

TEST_CASE("Evictions count from the first update") {
    redis::InfoFields info{{"evicted_keys", "7"}, {"maxmemory", "9000000"}, {"used_memory", "6000000"}};
    EvictionWatch watch;
    watch.update(info);
    for (const char* counter : {"9", "1"}) {
        info["evicted_keys"] = counter;
        watch.update(info);
    }
    CHECK(watch.evicted() == 3);
}

TEST_CASE("A replay can stop only outside transactions, and knows its database there") {
    const std::string large(20'000, 'x');
    const std::string first = stream_of("SELECT 3; MULTI; SET a " + large + "; INCR b; EXEC");
    const std::string text = first + stream_of("INCR b");
    const std::vector<WriteBatch> batches = *split_into_batches(text);
    REQUIRE(batches.size() == 2);
    CHECK(batches[0].requests == 5);
    CHECK(batches[1].begin == first.size());
    CHECK(batches[1].end == text.size());
    CHECK(batches[1].database == "3");
}

TEST_CASE("The places of keys can be rebuilt from their changes") {
    KeyPlaces places, copy;
    for (const uint64_t place : {7U, 90U, 91U, 20U}) {
        places.insert(place);
        copy.apply(places.take_changes());
    }
    for (uint64_t place = 0; place < 200; place++) CHECK(copy.contains(place) == places.contains(place));
    CHECK(places.take_changes().bytes.empty());
}

TEST_CASE("Only a list's order changes its digest, and a truncated value has none") {
    constexpr uint8_t list = 1, set = 2;
    CHECK(summarize_value(set, "\2\1x\1y").length == 2U);
    CHECK(summarize_value(set, "\2\1x\1y").digest == summarize_value(set, "\2\1y\1x").digest);
    CHECK(summarize_value(list, "\2\1x\1y").digest != summarize_value(list, "\2\1y\1x").digest);
    for (uint8_t type = 0; type < 40; type++) CHECK_FALSE(summarize_value(type, "\5\1x").digest);
}
