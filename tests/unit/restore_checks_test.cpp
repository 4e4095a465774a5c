#include "healthy_instance.h"
#include "restore/checks.h"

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
        target.maxmemory = 0;
        target.used_memory = 2'000;
        target.has_flush = true;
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
    one.target.maxmemory = 6'000;
    CHECK(one.check("memory", RestoreMode::merge) == "block");
    CHECK(one.check("memory", RestoreMode::merge, {"memory"}) == "warn");
    CHECK(one.check("memory", RestoreMode::replace_all) == "ok");
    one.target.used_memory.reset();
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
