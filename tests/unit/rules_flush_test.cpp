#include "rules/comparison.h"
#include "tests/unit/healthy_instance.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

using namespace redisctl;

namespace {

// In two readings that are 1000 bytes apart, the master has no keys and the replica is one FLUSHDB behind.
bool is_reported_as_different(int keys_of_replica, int flushes) {
    testing::HealthyInstance world;
    const auto reading = [&](int offset, int keys) {
        return redis::InfoFields{{"master_replid", "a"},
                                 {"master_repl_offset", std::to_string(offset)},
                                 {"slave_repl_offset", std::to_string(offset)},
                                 {"master_link_status", "up"},
                                 {"keyspace_hits", "1"},
                                 {"db0", fmt::format("keys={},expires=0", keys)},
                                 {"cmdstat_flushdb", fmt::format("calls={}", flushes)}};
    };
    world.state.nodes[0].view->data = redis::data_summary(reading(1017, 0)).value();
    world.state.nodes[1].view->data = redis::data_summary(reading(1000, keys_of_replica)).value();
    world.node("redis-0").info = reading(2017, 0);
    world.node("redis-1").info = reading(2000, keys_of_replica);
    return !rules::compare_with_master(world.state, "redis-0", "redis-1").empty();
}

}  // namespace

TEST_CASE("A FLUSHDB in flight at both readings is no difference") {
    CHECK_FALSE(is_reported_as_different(8, 2));
    CHECK(is_reported_as_different(8, 0));
    CHECK(is_reported_as_different(5000, 2));
}
