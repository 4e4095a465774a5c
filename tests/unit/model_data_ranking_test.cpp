#include "attachment/master_tracking.h"
#include "model/data_ranking.h"
#include "model/home.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::testing;
using model::Confidence;

namespace {

using Names = std::vector<std::string>;

// Three pods with 1,000 keys after a failover to redis-1. A deployment has reset the selectors to redis-0.
struct AfterFailover : World {
    AfterFailover() : World(sb_replica()) {
        promote("redis-1");
        for (const char* name : {"redis-0", "redis-2"}) {
            follow(name, "redis-1");
            view(name).replid = history_b;
        }
        for (const char* name : {"redis-0", "redis-1", "redis-2"}) {
            view(name).uptime_seconds = 3'600;
            set_keys(name, 1'000);
        }
        for (kube::Service& service : instance().services)
            service.meta.annotations[model::drift_annotation] = "redis-1 instead of redis-0, since operation 1";
    }

    void set_keys(const std::string& name, int64_t keys) {
        view(name).data.emplace();
        if (keys > 0) view(name).data->databases["db0"].keys = keys;
    }

    // As from an AOF: without a history. An empty `master` makes it one.
    void restart(const std::string& name, int64_t keys, const std::string& master = {}) {
        view(name) = master_view("restarted-" + name);
        if (!master.empty()) {
            follow(name, master);
            view(name).link_up = false;
            view(name).applied_offset = 1;
        }
        view(name).replid = std::string(40, name.back());
        view(name).master_offset = 0;
        view(name).uptime_seconds = 5;
        set_keys(name, keys);
    }

    model::DataRanking rank() {
        const InstanceState state = look();
        return model::rank_data(state, model::data_holders(state));
    }
};

}  // namespace

TEST_CASE("A master has the best data, even if its replica was read later") {
    AfterFailover world;
    world.view("redis-2").applied_offset = 2'000;
    CHECK(world.rank().best == Names{"redis-1"});
    CHECK(world.rank().confidence == Confidence::proven);
}

TEST_CASE("The replicas have the best data if their master restarts as a replica, from an RDB of an earlier history") {
    AfterFailover world;
    world.restart("redis-1", 1'100, "redis-1");
    world.view("redis-1").applied_offset = 500;
    world.view("redis-1").link_down_seconds.reset();
    for (const char* name : {"redis-0", "redis-2"}) {
        world.view(name).link_up = false;
        world.view(name).link_down_seconds = 8;
    }
    CHECK(world.rank().best == Names{"redis-0", "redis-2"});
    CHECK(world.rank().confidence == Confidence::presumed);

    // These lost their link long before the restart, so the RDB may be newer.
    for (const char* name : {"redis-0", "redis-2"}) world.view(name).link_down_seconds = 3'000;
    CHECK(world.rank().best.empty());
}

TEST_CASE("A reset selector does not speak for an emptied master") {
    AfterFailover world;
    world.restart("redis-0", 1);
    CHECK(model::designated_master(world.look()) == "redis-1");
    CHECK(world.rank().best == Names{"redis-1"});
    CHECK(world.rank().confidence == Confidence::likely);

    SUBCASE("with the failover's annotation") {}
    SUBCASE("without it") {
        for (kube::Service& service : world.instance().services) service.meta.annotations.clear();
    }
    model::GuardRecord record;
    guard::update_record(record, world.look(), model::wall_clock_now());
    CHECK(record.master == "redis-1");
}

TEST_CASE("Masters that may both have accepted writes are not ranked by a few keys") {
    AfterFailover world;
    world.restart("redis-0", 990);
    CHECK(world.rank().confidence == Confidence::none);
    CHECK(world.rank().choices == Names{"redis-1", "redis-0"});
}

TEST_CASE("An old file does not outrank a queue that was drained since") {
    AfterFailover world;
    world.set_keys("redis-1", 20);
    world.set_keys("redis-2", 20);
    SUBCASE("on a second master") {
        world.restart("redis-0", 1'000);
        CHECK(world.rank().confidence == Confidence::none);
    }
    SUBCASE("on a replica that is about to resync") {
        world.restart("redis-0", 1'000, "redis-1");
        CHECK(world.rank().best == Names{"redis-1"});
        CHECK_FALSE(finding(world.look(), "MASTER_OUTDATED"));
    }
}

TEST_CASE("The only master does not outrank the promoted pod that restarted as a replica") {
    AfterFailover world;
    world.restart("redis-0", 100);
    world.view("redis-0").uptime_seconds = 600;
    world.restart("redis-1", 1'000, "redis-1");
    world.restart("redis-2", 1'000, "redis-1");
    CHECK(world.rank().best == Names{"redis-1"});
    CHECK(finding(world.look(), "MASTER_OUTDATED"));
    model::GuardRecord record;
    guard::update_record(record, world.look(), model::wall_clock_now());
    CHECK(record.master.empty());
}

TEST_CASE("Probe keys do not make a node better") {
    AfterFailover world;
    world.view("redis-0").data->databases["db0"] = {1'002, 2};
    CHECK_FALSE(model::has_more_keys(world.view("redis-0"), world.view("redis-2")));
    world.set_keys("redis-2", 1'001);
    CHECK(model::has_more_keys(world.view("redis-2"), world.view("redis-0")));
}
