#include "redis/rdb_append.h"
#include "redis/rdb_front.h"
#include "redis/rdb_hash_converter.h"
#include "redis/rdb_stream_converter.h"
#include "redis/rdb_types.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <string_view>

using namespace redisctl;
using namespace redisctl::redis;
using namespace std::string_literals;

namespace {

std::string text(std::string_view bytes) {
    std::string out;
    rdb::append_string(out, bytes);
    return out;
}

std::string time_of(int64_t time) {
    std::string out;
    rdb::append_little_endian(out, static_cast<uint64_t>(time));
    return out;
}

std::string count_of_fields(char count) {
    return "\x81" + std::string(7, '\0') + count;
}

Result<std::string> convert_hash(uint8_t from, uint8_t to, int64_t now, const std::string& value) {
    HashConverter hash(from, to, now);
    TRY(hash.feed(value));
    return hash.finish();
}

const std::string entries = "\1" + text(std::string(16, 'i')) + text(std::string(20'000, 'e')), id(16, 'p');
const std::string group = std::string(8, '\1') + "\1" + text("group") + "\1\1\1" + "\1" + id + time_of(0) + "\2";
const std::string producers = "\1\1\1" + text("producer") + "\2" + text("a") + "\1\1" + text("b") + "\1\2" + "\2\1";

}  // namespace

TEST_CASE("A written length reads back") {
    for (const uint64_t number : {0UL, 63UL, 64UL, 16'383UL, 16'384UL, 1UL << 32U, UINT64_MAX}) {
        std::string bytes;
        rdb::append_length(bytes, number);
        rdb::Front front(bytes);
        const auto length = front.length();
        CHECK((length && length->value == number));
        CHECK(front.left() == 0);
    }
}

TEST_CASE("Released entries of a stream get a consumer, and its producers are left out") {
    const std::string value = entries + group + "\0"s + "\1" + id + producers;
    const std::string expected = group + "\1" + text(released_entries_consumer) + time_of(5) + time_of(-1) + "\1" + id;
    for (const size_t piece : {size_t{1}, size_t{2}, size_t{19}, value.size()}) {
        StreamConverter stream(rdb_type::releasing_stream);
        for (size_t at = 0; at < value.size(); at += piece) stream.feed(std::string_view(value).substr(at, piece));
        const StreamTail tail = *stream.finish(5);
        CHECK(stream.unchanged_bytes() == entries.size());
        CHECK(tail.bytes == expected);
        CHECK(tail.released_entries == 1);
        CHECK(tail.idempotent_ids == 2);
    }
}

TEST_CASE("A stream that is truncated or too long is not converted") {
    const std::string value = "\0"s + group + "\0"s + producers;
    for (size_t size = 0; size <= value.size() + 1; size++) {
        StreamConverter stream(rdb_type::idempotent_stream);
        stream.feed((value + "x").substr(0, size));
        CHECK(stream.finish(0).has_value() == (size == value.size()));
    }
}

TEST_CASE("A hash keeps the expiry of each field in the other encoding, and loses expired fields") {
    const std::string kept = text("kept") + text("1"), later = text("later") + text("2"),
                      gone = text("gone") + text("3");
    const std::string redis = time_of(100) + "\3" + "\0"s + kept + "\x15" + later + "\1" + gone;
    const std::string valkey = count_of_fields(2) + kept + time_of(-1) + later + time_of(120);
    CHECK(convert_hash(rdb_type::expiring_hash, rdb_type::valkey_expiring_hash, 110, redis) == valkey);
    CHECK(convert_hash(rdb_type::valkey_expiring_hash, rdb_type::expiring_hash, 110, valkey) ==
          time_of(110) + count_of_fields(2) + "\0"s + kept + "\x0b" + later);
    CHECK_FALSE(convert_hash(rdb_type::expiring_hash, rdb_type::valkey_expiring_hash, 0, redis.substr(0, 20)));
}

TEST_CASE("A compact hash has a field, a value and an expiry in turn") {
    const auto packed = [](const std::string& words) { return time_of(9) + text("HEADER" + words + "\xff"); };
    const auto convert = [](int64_t now, const std::string& value) {
        return convert_hash(rdb_type::packed_expiring_hash, rdb_type::valkey_expiring_hash, now, value);
    };
    CHECK(convert(8, packed("\7\1\2\1\x09\1")) == count_of_fields(1) + text("7") + text("2") + time_of(9));
    CHECK(convert(9, packed("\7\1\2\1\x09\1")) == "");
    CHECK_FALSE(convert(8, packed("\7\1\2\1")));
}
