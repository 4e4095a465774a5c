#include "base/json_values.h"
#include "observe/guard_record_format.h"

#include <doctest/doctest.h>

#include <fstream>
#include <random>
#include <string>

using namespace redisctl;

TEST_CASE("A guard's record with wrong values is still read, and a standby reads the same") {
    std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): the test must be repeatable
    const Json wrong =
        Json::array({nullptr, true, -1, 0.5, INT64_MAX, UINT64_MAX, "x", Json::array({1}), Json::object()});
    for (const char* name : {"first-version", "later-fields"}) {
        const Json original =
            Json::parse(std::ifstream(std::string(REDISCTL_SOURCES "/tests/fuzz/corpus/guard_record/") + name));
        Json fields = original.flatten();
        fields.erase("/version");
        for (int round = 0; round < 300; round++) {
            Json damaged = original;
            for (int i = 0; i < 3; i++) {
                const auto field = std::next(fields.begin(), static_cast<std::ptrdiff_t>(random() % fields.size()));
                damaged[Json::json_pointer(field.key())] = wrong[random() % wrong.size()];
            }
            CAPTURE(damaged.dump());
            const auto record = observe::parse_guard_record(damaged.dump());
            REQUIRE(record);
            CHECK(observe::parse_guard_record(observe::guard_record_text(*record)) == record);
        }
    }
}

TEST_CASE("A guard's record with a deeply nested field is not used") {
    const std::string nested = std::string(200'000, '[') + std::string(200'000, ']');
    CHECK_FALSE(observe::parse_guard_record(R"({"a":)" + nested + R"(,"version":1,"master":"redis-0"})"));
}
