#include "base/text.h"
#include "guard/hook_files.h"
#include "rules/saved_writes.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;

TEST_CASE("The files of a start hook are offered unless they are known to be an older copy") {
    redis::NodeView master = testing::master_view("run-1");
    master.replid2 = std::string(40, 'c');
    master.second_offset = 501;
    const auto is_offered = [&](const std::string& stop, const std::string& request, bool was_cut_off) {
        const std::vector<std::string> lines{
            "redisctl start hook: the server's previous stop: " + stop,
            request.empty() ? "" : "1:S * Trying a partial resynchronization (request " + request + ").",
            "1:S * Full resync from master: " + master.replid + ":900",
            "redisctl start hook: the data files that the resync replaced stay in /data/redisctl/saved for three days",
            "redisctl start hook: this pod is a replica",
            "1:S * Trying a partial resynchronization (request " + master.replid + ":901)."};
        const guard::HookOutcome outcome = guard::judge_hook_log(lines, was_cut_off, master);
        CHECK_FALSE(outcome.is_running);
        CHECK(guard::judge_hook_log({lines.front()}, was_cut_off, master).is_running);
        return outcome.directory == "/data/redisctl/saved";
    };
    CHECK(is_offered("crash", "", false));
    CHECK(is_offered("clean", "", true));
    CHECK_FALSE(is_offered("clean", "", false));
    CHECK_FALSE(is_offered("as-replica", "", false));
    CHECK(is_offered("clean", master.replid2 + ":560", false));
    CHECK_FALSE(is_offered("power-loss", master.replid2 + ":501", true));
    master.version = "6.2.14";
    CHECK(is_offered("clean", "", false));
    CHECK_FALSE(is_offered("clean", master.replid2 + ":501", false));
}

TEST_CASE("The annotation keeps the newest saved file and the oldest ones, including one from an earlier version") {
    const std::string released = "at 2026-12-01T10:00:00Z in /state/lost.resp";
    std::string annotation = released;
    for (int i = 0; i < 30; i++) annotation = rules::with_saved_file(annotation, "T", "/" + std::to_string(i / 2));
    const auto lines = split(annotation, '\n');
    REQUIRE(lines.size() == 10);
    CHECK(lines.front() == "at T in /14");
    CHECK(lines[8] == "at T in /0");
    CHECK(lines.back() == released);
}
