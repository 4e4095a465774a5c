#include "data_diff/diff.h"
#include "data_diff/digest.h"
#include "data_diff/key_reader.h"
#include "data_diff/key_state.h"
#include "redis/codec.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

using namespace redisctl;
using namespace redisctl::data_diff;
using redis::Value;

namespace {

Value text(std::string content) {
    return {Value::Type::string, std::move(content), 0, {}};
}
Value number(int64_t content) {
    return {Value::Type::integer, {}, content, {}};
}
Value error(std::string content) {
    return {Value::Type::error, std::move(content), 0, {}};
}
Value list(const std::vector<std::string>& items) {
    Value result{Value::Type::array, {}, 0, {}};
    result.elements.reserve(items.size());
    for (const std::string& item : items) result.elements.push_back(text(item));
    return result;
}
Value page(std::string cursor, const std::vector<std::string>& items) {
    return {Value::Type::array, {}, 0, {text(std::move(cursor)), list(items)}};
}

// A reader that has learned the type, the length and the memory usage of a collection.
KeyReader collection(const char* type, int64_t length, int64_t bytes = 100) {
    KeyReader reader("key", {});
    REQUIRE(reader.take(std::vector{text(type), number(-1)}, 0));
    REQUIRE(reader.take(std::vector{number(length), number(bytes)}, 0));
    return reader;
}

KeyState read_pieces(const char* type, int64_t length, const std::vector<Value>& pieces) {
    KeyReader reader = collection(type, length);
    for (const Value& piece : pieces) REQUIRE(reader.take({&piece, 1}, 0));
    REQUIRE(reader.done());
    return reader.state();
}

std::string next_request(const KeyReader& reader) {
    std::string out;
    reader.ask(out);
    return out;
}

KeyState key_of(const char* type, uint64_t value, std::optional<int64_t> expires_at = {}) {
    KeyState state;
    state.type = type;
    state.value = value;
    state.expires_at = expires_at;
    return state;
}

// A set with one member, and then the replies to whatever else the features ask for.
KeyState read_set(const Features& features, const std::vector<std::pair<redis::Request, Value>>& later) {
    KeyReader reader("key", features);
    REQUIRE(reader.take(std::vector{text("set"), number(-1)}, 0));
    REQUIRE(reader.take(std::vector{number(1), number(100)}, 0));
    REQUIRE(reader.take(std::vector{page("0", {"a"})}, 0));
    for (const auto& [request, reply] : later) {
        CHECK(next_request(reader) == redis::encode(request));
        REQUIRE(reader.take({&reply, 1}, 0));
    }
    REQUIRE(reader.done());
    return reader.state();
}

constexpr Tolerance tolerance{1000, 50'000};

}  // namespace

TEST_CASE("the expiry times of hash fields may differ by the tolerance") {
    const auto hash = [](int64_t first, int64_t second) {
        KeyState state;
        state.type = "hash";
        state.field_expiry = static_cast<uint64_t>(3 * first + second);
        state.field_times = {{1, first}, {2, second}};
        return state;
    };
    CHECK(compare(hash(5'000, 9'000), hash(5'005, 8'000), {1'000, 0}) == Verdict::equal);
    CHECK(compare(hash(5'000, 9'000), hash(9'000, 5'000), {1'000, 0}) == Verdict::expiry);
}

TEST_CASE("data diff: each kind of difference is named") {
    CHECK(compare(key_of("set", 1), key_of("set", 1), tolerance) == Verdict::equal);
    CHECK(compare(key_of("set", 1), {}, tolerance) == Verdict::missing);
    CHECK(compare({}, key_of("set", 1), tolerance) == Verdict::extra);
    CHECK(compare(key_of("set", 1), key_of("list", 1), tolerance) == Verdict::type);
    CHECK(compare(key_of("set", 1), key_of("set", 2), tolerance) == Verdict::value);
    CHECK(compare(key_of("set", 1, 90'000), key_of("set", 1), tolerance) == Verdict::expiry);
    CHECK(compare(key_of("set", 1, 90'000), key_of("set", 1, 91'001), tolerance) == Verdict::expiry);
    CHECK(compare(key_of("set", 1, 90'000), key_of("set", 1, 91'000), tolerance) == Verdict::equal);
}

TEST_CASE("data diff: a key or field that is about to expire is no difference") {
    CHECK(compare(key_of("set", 1, 50'000), {}, tolerance) == Verdict::equal);
    CHECK(compare(key_of("set", 1, 50'001), {}, tolerance) == Verdict::missing);
    KeyState hash = key_of("hash", 1);
    hash.first_field_expiry = 50'000;
    CHECK(compare(hash, key_of("hash", 2), tolerance) == Verdict::changing);
    CHECK(compare(hash, {}, tolerance) == Verdict::changing);
}

TEST_CASE("data diff: an opaque value is never equal") {
    KeyReader reader("key", {});
    REQUIRE(reader.take(std::vector{text("ReJSON-RL"), number(-1)}, 0));
    CHECK(reader.done());
    CHECK(compare(reader.state(), reader.state(), tolerance) == Verdict::unsupported);
    CHECK(compare(reader.state(), {}, tolerance) == Verdict::missing);
}

TEST_CASE("data diff: digests ignore the order and paging of sets and hashes, but not their content") {
    const uint64_t hash = read_pieces("hash", 2, {page("0", {"a", "1", "b", "2"})}).value;
    CHECK(read_pieces("hash", 2, {page("7", {"b", "2"}), page("3", {}), page("0", {"a", "1"})}).value == hash);
    CHECK(read_pieces("hash", 2, {page("0", {"a", "2", "b", "1"})}).value != hash);
    const uint64_t sequence = read_pieces("list", 2, {list({"ab", "c"})}).value;
    CHECK(read_pieces("list", 2, {list({"ab"}), list({"c"})}).value == sequence);
    CHECK(read_pieces("list", 2, {list({"c", "ab"})}).value != sequence);
    CHECK(read_pieces("list", 2, {list({"a", "bc"})}).value != sequence);
    CHECK(chain(0, std::string(1, '\0')) != chain(0, std::string(2, '\0')));
}

TEST_CASE("data diff: scores are compared as numbers") {
    CHECK(score_bits("0.10000000000000001") == score_bits("0.1"));
    CHECK(score_bits("1e+17") == score_bits("100000000000000000"));
    CHECK(score_bits("-0") == score_bits("0"));
    CHECK(score_bits("inf") != score_bits("-inf"));
    CHECK(score_bits("0.1") != score_bits("0.10000000000000002"));
}

TEST_CASE("data diff: a HyperLogLog is its registers") {
    // Register 0 is 3, and the other 16383 are 0.
    const std::string sparse = "HYLL\1" + std::string(11, '\0') + "\x88\x7f\xfe";
    std::string dense = "HYLL" + std::string(12 + 12288, '\0');
    dense[8] = 1;  // the cached count
    dense[16] = 3;
    REQUIRE(hyperloglog_digest(sparse));
    CHECK(hyperloglog_digest(sparse) == hyperloglog_digest(dense));
    dense.back() = 4;
    CHECK(hyperloglog_digest(sparse) != hyperloglog_digest(dense));
    CHECK_FALSE(hyperloglog_digest(sparse.substr(0, 17)));
    CHECK_FALSE(hyperloglog_digest("HYLL and other words"));
}

TEST_CASE("data diff: a key that changes during the read is torn") {
    CHECK(read_pieces("set", 1, {page("4", {"a", "a"})}).torn);
    CHECK(read_pieces("list", 2, {list({"a"}), list({})}).torn);
    CHECK(read_pieces("zset", 2, {error("WRONGTYPE Operation against a key")}).torn);
    const auto denied = collection("list", 2).take(std::vector{error("NOPERM no permissions to run it")}, 0);
    REQUIRE_FALSE(denied);
    CHECK(denied.error().message.ends_with("LRANGE"));
}

TEST_CASE("data diff: an assumed string is read in one step, and is torn if it is absent") {
    KeyReader present("key", {}, KeyReader::Assume::string), absent("key", {}, KeyReader::Assume::string);
    CHECK(next_request(present) == redis::encode({"GETRANGE", "key", "0", "1023"}) + redis::encode({"PTTL", "key"}));
    REQUIRE(present.take(std::vector{text(""), number(500)}, 1000));
    CHECK((present.done() && !present.state().torn));
    CHECK(present.state().expires_at == 1500);
    REQUIRE(absent.take(std::vector{text(""), number(-2)}, 1000));
    CHECK(absent.state().torn);
}

TEST_CASE("data diff: larger elements make shorter pieces") {
    CHECK(next_request(collection("list", 1000, 10'000)) == redis::encode({"LRANGE", "key", "0", "31"}));
    CHECK(next_request(collection("list", 1000, 1'000'000'000)) == redis::encode({"LRANGE", "key", "0", "0"}));
}

TEST_CASE("data diff: features follow the server and its version") {
    CHECK_FALSE(features_of("redis", "6.2.6").absolute_expiry);
    CHECK_FALSE(features_of("redis", "7.0.15").no_touch);
    CHECK(features_of("redis", "7.4.0").field_expiry);
    CHECK_FALSE(features_of("valkey", "8.1.1").field_expiry);
    CHECK(features_of("valkey", "9.0.0").field_expiry);
}

TEST_CASE("data diff: only a complete comparison is identical") {
    Comparison comparison;
    CHECK(comparison.result() == "sample-matches");
    comparison.complete = true;
    CHECK(comparison.result() == "identical");
    comparison.not_compared = 1;
    CHECK(comparison.result() == "unknown");
    comparison.different = 1;
    CHECK(comparison.result() == "different");
}

TEST_CASE("data diff: the expiry of set members is compared") {
    const auto expiring = [](int64_t time) {
        const Value times{Value::Type::array, {}, 0, {number(time)}};
        return read_set(features_of("redis", "8.12.2"), {{{"SPEXPIRETIME", "key", "MEMBERS", "1", "a"}, times}});
    };
    const KeyState older = read_set(features_of("redis", "8.8.0"), {});
    CHECK(compare(expiring(-1), older, tolerance) == Verdict::equal);
    CHECK(compare(expiring(90'000), older, tolerance) == Verdict::expiry);
    CHECK(compare(expiring(90'000), expiring(90'500), tolerance) == Verdict::equal);
}

TEST_CASE("data diff: every BLESS flag is compared") {
    const auto flagged = [](const Value& reply) {
        return read_set({.key_flags = true}, {{{"BLESS", "GET", "key"}, reply}});
    };
    const KeyState plain = read_set({}, {});
    CHECK(compare(flagged(list({})), plain, tolerance) == Verdict::equal);
    CHECK(compare(flagged(list({"A-LATER-FLAG"})), plain, tolerance) == Verdict::flags);
    CHECK(compare(flagged(error("NOPERM no")), plain, tolerance) == Verdict::unsupported);
    CHECK(compare(flagged(error("ERR no such key")), plain, tolerance) == Verdict::changing);
}

TEST_CASE("data diff: an unknown encoding of an unknown release is equal only byte for byte") {
    const auto dumped = [](char type, const char* value) {
        const Value dump = text(type + std::string(value) + std::string(10, '\0'));
        return read_set(features_of("valkey", "99.0.0"), {{{"DUMP", "key"}, dump}});
    };
    CHECK(compare(dumped(2, "table"), dumped(20, "listpack"), tolerance) == Verdict::equal);
    CHECK(compare(dumped(24, "expires"), dumped(24, "expires"), tolerance) == Verdict::equal);
    CHECK(compare(dumped(24, "expires"), dumped(24, "expires later"), tolerance) == Verdict::unsupported);
    CHECK(compare(dumped(20, "listpack"), dumped(24, "expires"), tolerance) == Verdict::unsupported);
}
