#include "rebuild/free_space.h"

#include <doctest/doctest.h>

#include <string>

using namespace redisctl;
using namespace redisctl::rebuild;

TEST_CASE("free space: only three numbers are a measurement") {
    const VolumeUsage usage = parse_volume_usage("4 2 1").value_or(VolumeUsage{});
    CHECK(usage.available == 4096);
    CHECK(usage.aof == 2048);
    CHECK(usage.rdb == 1024);
    CHECK(parse_volume_usage("9007199254740992 0 0").value_or(VolumeUsage{}).available > 0);
    for (const char* line : {"", "4 2", "- 2 1", "-4 2 1", "df: not found"}) CHECK_FALSE(parse_volume_usage(line));
}

TEST_CASE("free space: a repair copies the AOF, and a resync with an AOF writes the data twice") {
    const NodeState source{};
    CHECK(space_needed(FileAction::repair, {0, 30, 20}, nullptr) == 30);
    CHECK(space_needed(FileAction::set_aside, {0, 30, 20}, nullptr) == 0);
    CHECK(space_needed(FileAction::set_aside, {0, 0, 20}, &source) == 20);
    CHECK(space_needed(FileAction::set_aside, {0, 30, 20}, &source) == 60);
}

TEST_CASE("free space: discarding frees room, and is offered only if another copy exists") {
    const VolumeUsage usage{40, 0, 60};
    CHECK(check_free_space({}, {}, FileAction::set_aside, usage, 40, true));
    CHECK(check_free_space({}, {}, FileAction::discard, usage, 100, true));
    CHECK_FALSE(check_free_space({}, {}, FileAction::discard, usage, 101, true));
    for (const bool may_discard : {false, true}) {
        const Result<void> checked = check_free_space({}, {}, FileAction::set_aside, usage, 41, may_discard);
        REQUIRE_FALSE(checked);
        CHECK((checked.error().hint.find("--discard-files") != std::string::npos) == may_discard);
    }
}
