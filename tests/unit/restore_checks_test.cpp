#include "healthy_instance.h"
#include "restore/checks.h"
#include "restore/replica_pace.h"
#include "restore/stall_limits.h"

#include <doctest/doctest.h>

#include <optional>
#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::testing;

namespace {

struct RestoreCase {
    RestoreCase() {
        file.bytes = 1'000;
        file.facts.notes["used-mem"] = "5000";
        target.memory.nodes = {{"redis-0"}};
        limit_memory(0);
        target.has_flush = true;
    }
    void limit_memory(int64_t bytes) {
        target.memory.nodes[0].usage = {.maxmemory = bytes, .allocated = 2'000, .counted = 2'000, .data = 2'000};
    }
    std::string check(const char* name, RestoreMode mode, const std::vector<std::string>& overrides = {}) const {
        const std::string found =
            verdict(*restore_checks(file, target, world.state, mode, resumed_at, overrides), name);
        return found.substr(0, found.find(':'));
    }

    HealthyInstance world;
    RestoreFile file;
    RestoreTarget target;
    std::optional<uint64_t> resumed_at;
};

}  // namespace

TEST_CASE("A restore into a master with keys needs a mode, unless it continues") {
    RestoreCase one;
    CHECK(one.check("target-keys", RestoreMode::into_empty) == "ok");
    one.target.keys[3] = 1;
    CHECK(one.check("target-keys", RestoreMode::into_empty) == "block");
    CHECK(one.check("target-keys", RestoreMode::merge) == "ok");
    one.resumed_at = 1;
    CHECK(one.check("target-keys", RestoreMode::into_empty) == "ok");
}

TEST_CASE("The memory that is in use counts against a restore only if the keys stay") {
    RestoreCase one;
    one.limit_memory(6'000);
    CHECK(one.check("memory", RestoreMode::merge) == "block");
    CHECK(one.check("memory", RestoreMode::merge, {"memory"}) == "warn");
    CHECK(one.check("memory", RestoreMode::replace_all) == "ok");
    one.target.memory.nodes[0].usage.reset();
    CHECK(one.check("memory", RestoreMode::merge) == "unknown");
}

TEST_CASE("A restore is refused if the master cannot delete its keys or take a value") {
    RestoreCase one;
    one.target.has_flush = false;
    CHECK(one.check("flush", RestoreMode::replace_all) == "block");
    one.target.has_scan_and_unlink = true;
    CHECK(one.check("flush", RestoreMode::replace_all) == "ok");
    one.file.largest = 2 << 20;
    one.target.max_bulk_bytes = 1 << 20;
    CHECK(one.check("largest-value", RestoreMode::merge) == "block");
    CHECK_FALSE(restore_checks(one.file, one.target, one.world.state, RestoreMode::merge, {}, {"flush"}));
}

TEST_CASE("A value that would fail the liveness probe is refused, unless it is split or skipped") {
    RestoreCase one;
    one.file.large[0] = {"scores in db0", 5, {{1 << 20, Millis(4'000)}, CommandCost{}}};
    CHECK(one.check("stall", RestoreMode::merge) == "warn");
    one.target.liveness_limit = Millis(3'000);
    CHECK(one.check("stall", RestoreMode::merge) == "block");
    CHECK(one.check("stall", RestoreMode::merge, {"stall"}) == "warn");
    one.target.stages = true;
    CHECK(one.check("stall", RestoreMode::merge) == "ok");
    one.target.stages = false;
    one.target.overlap.existing_large.insert(0);
    CHECK(one.check("stall", RestoreMode::only_missing) == "ok");
}

TEST_CASE("A liveness probe restarts a container only after all its attempts") {
    const char* pod = R"({"spec": {"containers": [
        {"name": "socket", "livenessProbe": {"tcpSocket": {}, "timeoutSeconds": 1}},
        {"name": "redis", "livenessProbe": {"timeoutSeconds": 6, "periodSeconds": 5, "failureThreshold": 5}}]}})";
    CHECK(liveness_stall_limit(pod, "redis") == Millis(26'000));
    CHECK_FALSE(liveness_stall_limit(pod, "socket"));
}

TEST_CASE("A partial restore needs only its share of the memory") {
    RestoreCase one;
    one.limit_memory(6'000);
    one.file.databases[0] = {.live = 1, .unselected = 9};
    one.file.all_bytes = 4'000;
    one.file.live_bytes = 400;
    CHECK(one.check("memory", RestoreMode::merge) == "ok");
    one.file.live_bytes = 3'600;
    CHECK(one.check("memory", RestoreMode::merge) == "block");
    one.target.overlap.existing_bytes = 3'000;
    CHECK(one.check("memory", RestoreMode::merge) == "ok");
}

TEST_CASE("A restore waits only for a replica that applies writes, and gives up on a stalled one once") {
    ReplicaPace pace;
    const auto waits = [&](const std::string& replica, int second) {
        const redis::InfoFields info{{"master_repl_offset", "100000000"}, {"slave0", "state=online," + replica}};
        return pace.must_wait(info, TimePoint() + std::chrono::seconds(second));
    };
    CHECK_FALSE(waits("ip=redisctl.invalid,offset=5", 0));
    CHECK_FALSE(waits("ip=10.0.0.1,offset=0", 0));
    CHECK(waits("ip=10.0.0.1,offset=5", 0));
    CHECK_FALSE(waits("ip=10.0.0.1,offset=5", 20));
    CHECK_FALSE(waits("ip=10.0.0.1,offset=5", 21));
    CHECK(waits("ip=10.0.0.1,offset=6", 22));
    CHECK_FALSE(waits("ip=10.0.0.1,offset=99000000", 23));
}
