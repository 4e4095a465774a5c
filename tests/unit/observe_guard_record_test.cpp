#include "observe/guard_record_format.h"
#include "rules/guard_findings.h"

#include <doctest/doctest.h>

#include <fstream>
#include <random>
#include <string>

using namespace redisctl;

namespace {

std::string first_version() {
    std::ifstream file(REDISCTL_SOURCES "/tests/stored/guard-record-1.json");
    std::string text;
    std::getline(file, text);
    return text;
}

}  // namespace

TEST_CASE("The first version of a guard's record is read whole") {
    const auto record = observe::parse_guard_record(first_version());
    REQUIRE(record);
    CHECK(record->master == "redis-1");
    CHECK(*record->observed_at - *record->outage_since == Millis(4'000));
    CHECK(record->nodes.at("redis-0").fence == model::SelfFence{1, 5, 1});
    CHECK(observe::guard_record_text(*record) == first_version());
}

TEST_CASE("A guard's record keeps every later field, and large offsets") {
    model::GuardRecord record = observe::parse_guard_record(first_version()).value();
    record.written_replid = "a";
    record.written_offset = int64_t{1} << 50;
    model::RecordedNode& node = record.nodes.at("redis-0");
    node.has_gap = node.is_lowered = true;
    node.required_replicas = 2;
    const model::WallTime time = *record.observed_at;
    node.left_at_offset = 7;
    node.succession = {1, 2, true};
    node.has_older_copy = true;
    node.aof = {"run-0", "uid", "a", 1, 2, 3, 4, true};
    node.refused_writes_at = record.loading_at = record.cannot_save_since = time;
    record.stale_endpoints_since = record.other_master_since = record.beside_master_since = time;
    record.master_pod_uid = record.guard_namespace = record.guard_pod = "name";
    record.recent_offsets = {{time, 1}, {time, 2}};
    record.master_data = {"redis-0", "run-1", "a", time, 1, 2, 3, 4, 5, 6, true};
    record.unreported_losses = {{60, "redis-0", "redis-1", model::LostWrites::Verdict::kept, 1, 2, 3}};
    record.restarts = {2, "run-2", time};
    CHECK(observe::parse_guard_record(observe::guard_record_text(record)) == record);
}

TEST_CASE("The master's AOF in a record of 1.1 becomes that of its node") {
    model::GuardRecord record = observe::parse_guard_record(first_version()).value();
    record.master_pod_uid = "uid";
    record.master_data = {"redis-0", "run-0", "a", *record.observed_at, 1, 2, 3, 4, 5, 6};
    const model::RecordedAof expected{"run-0", "uid", "a", 1, 6, 4};
    CHECK(observe::parse_guard_record(observe::guard_record_text(record))->nodes.at("redis-0").aof == expected);
}

TEST_CASE("A guard's record of an unknown version is not used") {
    for (const char* text : {"", "[]", "{}", R"({"version":2,"master":"a"})", R"({"version":"1"})"})
        CHECK_FALSE(observe::parse_guard_record(text));
}

TEST_CASE("A damaged record of a guard is rejected, or is stored again unchanged") {
    std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): the test must be repeatable
    const std::string original = first_version();
    int accepted = 0;
    for (int i = 0; i < 500; i++) {
        std::string text = original;
        const size_t at = random() % text.size();
        const size_t length = random() % 4;
        text.replace(at, length, original.substr(random() % original.size(), 3));
        const auto record = observe::parse_guard_record(text);
        if (!record) continue;
        accepted++;
        CHECK(observe::parse_guard_record(observe::guard_record_text(*record)) == record);
    }
    CHECK(accepted > 0);
}

TEST_CASE("A guard is blind after a failed poll, or without a recent observation") {
    model::GuardRecord record = observe::parse_guard_record(first_version()).value();
    const model::WallTime seen = *record.observed_at;
    CHECK(rules::why_guard_is_blind(record, seen + Millis(30'000)).empty());
    CHECK_FALSE(rules::why_guard_is_blind(record, seen + Millis(90'000)).empty());
    record.blind_because = "no route";
    CHECK(rules::why_guard_is_blind(record, seen) == "no route");
}
