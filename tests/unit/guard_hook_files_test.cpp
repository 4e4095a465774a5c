#include "base/text.h"
#include "model/hardening.h"
#include "redis/statistics.h"
#include "rules/hook_files.h"
#include "rules/saved_writes.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

#include <memory>
#include <string>
#include <vector>

using namespace redisctl;

namespace {

const int64_t replaced_at = parse_rfc3339("2027-01-01T00:00:00Z").value();

// redis-0 is the master, and each node has started a minute before `now`.
struct HardenedWithAof {
    explicit HardenedWithAof(int64_t now) : world(with_start_hooks()) {
        const std::string info = fmt::format("# Server\nserver_time_usec:{}000000\naof_enabled:1\n", now);
        for (const char* name : {"redis-0", "redis-1", "redis-2"}) {
            world.view(name).uptime_seconds = 60;
            world.view(name).statistics = std::make_shared<const redis::StatisticsReplies>(TimePoint(), info);
        }
    }

    static fleet::Listed with_start_hooks() {
        fleet::Listed chart = testing::sb_replica();
        const model::PodHook hook{.settings = {{"dir", "/data"}, {"files", "dump.rdb appendonly.aof appendonlydir"}}};
        for (kube::Pod& pod : chart.pods) pod.containers.front().post_start = hook.command("", model::start_hook_name);
        return chart;
    }

    void annotate(const std::string& text) {
        world.instance().services.front().meta.annotations[rules::replaced_masters_annotation] = text;
    }

    // If every pod has this log.
    std::vector<std::string> files(const std::vector<std::string>& log) {
        const InstanceState state = world.look();
        std::vector<std::string> found;
        for (const rules::HookSuspect& suspect : rules::hook_suspects(state))
            if (const rules::SuspectFiles files = rules::files_of_suspect(state, suspect, log); !files.place.empty())
                found.push_back(files.is_deleted ? "deleted" : files.place);
        return found;
    }

    testing::World world;
};

std::vector<std::string> hook_log(const std::string& stop, const std::string& outcome) {
    return {"redisctl start hook: the server's previous stop: " + stop,
            "redisctl start hook: the data files that the resync replaced stay in /data/redisctl/saved for three days",
            "redisctl start hook: " + outcome};
}

}  // namespace

TEST_CASE("Without a guard, the files of an annotated master are offered from its next start on, for three days") {
    const std::string stored = "version 1\nredis-1 after 2027-01-01T00:00:00Z";
    const auto files = [&](int64_t seconds_later, const std::vector<std::string>& log) {
        HardenedWithAof redis(replaced_at + seconds_later);
        redis.annotate(stored);
        return redis.files(log);
    };
    const std::vector<std::string> saved{"redis-1:/data/redisctl/saved"},
        log = hook_log("crash", "this pod is a replica");
    CHECK(files(100, log) == saved);
    CHECK(files(30, log).empty());
    CHECK(files(300'000, log).empty());
    CHECK(files(100, {log.front(), log.back()}).empty());
    // The log is unreadable, or of a later start.
    CHECK(files(100, {}) == saved);
    CHECK(files(100, hook_log("as-replica", "this pod is a replica")) == saved);
}

TEST_CASE("Files that a hook has deleted for lack of space are a loss, and those of an empty volume are not offered") {
    HardenedWithAof redis(replaced_at + 100);
    redis.annotate("version 1\nredis-1 after 2027-01-01T00:00:00Z");
    const std::vector<std::string> deleted{"deleted"}, kept{"redis-1:/data/redisctl/saved"};
    CHECK(redis.files(hook_log("crash", "the volume is too full to keep the files in /data/redisctl/saved")) ==
          deleted);
    CHECK(redis.files(hook_log("crash", "the volume is too full to keep the files in /data/redisctl/saved.1")) == kept);
    std::vector<std::string> of_version_4 = hook_log("crash", "the volume is too full to keep the data files");
    of_version_4.erase(of_version_4.begin() + 1);
    CHECK(redis.files(of_version_4) == deleted);
    CHECK(redis.files(hook_log("unknown", "loaded 0 keys without an expiry, from an AOF of 89 bytes")).empty());

    InstanceState state = redis.world.look();
    rules::report_hook_files(state, "redis-1", {kept.front(), true});
    CHECK(testing::finding(state, "WRITES_LOST"));
}

TEST_CASE("A failover adds its silent master to the annotation, but not one whose data it saves itself") {
    HardenedWithAof redis(replaced_at + 65);
    redis.annotate("version 1\nredis-2 after 2027-01-01T00:00:00Z\nredis-1 after yesterday");
    const auto annotation = [&] {
        const InstanceState state = redis.world.look();
        return rules::with_replaced_master(state, *state.node("redis-0"), *state.node("redis-1")).value_or("");
    };
    CHECK(annotation().empty());
    redis.world.silence("redis-0");
    CHECK(annotation() == "version 1\nredis-0 after 2027-01-01T00:01:00Z\nredis-2 after 2027-01-01T00:00:00Z");
}

TEST_CASE(
    "The AOF of a master whose hook has copied a replica is offered, but not its older RDB or a rollout's files") {
    HardenedWithAof redis(replaced_at);
    std::vector<std::string> log = hook_log("power-loss", "promoted this pod: it has copied the newer data of redis-1");
    CHECK(redis.files(log) == std::vector<std::string>{"redis-0:/data/redisctl/saved"});
    CHECK(redis.files(hook_log("crash", "this pod is a replica")).empty());
    CHECK(redis.files({}).empty());
    log.insert(log.begin(), "1:S * Trying a partial resynchronization (request " + std::string(40, 'c') + ":501).");
    CHECK(redis.files(log).empty());
}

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
        const rules::HookOutcome outcome = rules::judge_hook_log(lines, was_cut_off, master);
        CHECK_FALSE(outcome.is_running);
        CHECK(rules::judge_hook_log({lines.front()}, was_cut_off, master).is_running);
        return outcome.directory == "/data/redisctl/saved";
    };
    CHECK(is_offered("crash", "", false));
    CHECK(is_offered("clean", "", true));
    CHECK_FALSE(is_offered("clean", "", false));
    CHECK_FALSE(is_offered("as-replica", "", false));
    CHECK(is_offered("clean", master.replid2 + ":560", false));
    CHECK_FALSE(is_offered("power-loss", master.replid2 + ":501", true));
    const auto may_predate = [&](const std::string& request) {
        return rules::judge_hook_log({"Trying a partial resynchronization (request " + request + ")."}, false, master)
            .may_predate_previous_master;
    };
    CHECK(may_predate(testing::history_b + ":300"));
    CHECK_FALSE(may_predate(testing::history_b + ":560"));
    CHECK_FALSE(may_predate(master.replid2 + ":300"));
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
