#include "healthy_instance.h"
#include "upgrade/gates.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>

using namespace redisctl;
using namespace redisctl::testing;

namespace {

UpgradeState with_keys(int64_t keys) {
    UpgradeState state;
    state.master = "redis-0";
    state.versions = {{"redis-0", "7.0.15"}, {"redis-1", "7.0.15"}, {"redis-2", "7.0.15"}};
    state.keys["redis-0"].emplace()["db0"] = keys;
    return state;
}

}  // namespace

TEST_CASE("An upgrade needs every replica linked, and one version") {
    HealthyInstance world;
    UpgradeState now = with_keys(100);
    const auto check = [&](const char* name) { return verdict(gates_of_any_time(world.state, now, 1 << 20), name); };
    CHECK(check("replicas") == "ok: 2 of 2 connected");
    CHECK(check("versions") == "ok: 7.0.15");
    now.versions["redis-1"] = "7.2.5";
    CHECK(check("versions") == "block: 7.0.15, 7.2.5");
    world.silence("redis-2");
    CHECK(check("replicas") == "block: 1 of 2 connected, 1 unknown");
    CHECK(check("lag") == "block: unknown");
}

TEST_CASE("After an upgrade no node may be missing, and few keys") {
    const HealthyInstance world;
    const auto check = [&](const char* name, const UpgradeState& now) {
        return verdict(gates_since(world.state, with_keys(100), now, 5), name);
    };
    CHECK(check("keys", with_keys(95)) == "ok: db0=100 -> db0=95");
    CHECK(check("keys", with_keys(94)) == "block: db0=100 -> db0=94");
    UpgradeState now = with_keys(100);
    now.keys.clear();
    now.versions.erase("redis-2");
    CHECK(check("keys", now) == "block: db0=100 -> unknown");
    CHECK(check("nodes", now) == "block: missing: redis-2");
}
