#include "model/join.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>

using namespace redisctl;
using namespace redisctl::testing;

TEST_CASE("Each sense of the master is the same node in a healthy instance") {
    const model::Masters masters = World(hand_written()).look().masters;
    CHECK(masters.claimed == std::vector<std::string>{"redis-master-0"});
    for (const std::string& name : {masters.agreed, masters.monitored, masters.expected, masters.current})
        CHECK(name == "redis-master-0");
}

TEST_CASE("Of two claimed masters, the Sentinels are expected to keep theirs") {
    World world(hand_written());
    world.promote(world.instance().nodes[1].name);
    const InstanceState state = world.look();
    CHECK(state.masters.claimed.size() == 2);
    CHECK(state.only_master() == nullptr);
    CHECK(state.masters.agreed.empty());
    CHECK(state.masters.current.empty());
    CHECK(state.masters.expected == "redis-master-0");
}

TEST_CASE("Nothing that was derived from a view outlives it") {
    InstanceState state = World(sb_replica()).look();
    state.nodes[0].settings = redis::InfoFields{{"save", ""}};
    update_view(state.nodes[0], fail(ErrorCode::timeout, "no reply"));
    rejoin(state);
    CHECK_FALSE(state.has_master());
    CHECK(state.masters.current == "redis-0");
    CHECK(state.nodes[0].find_setting("save") == nullptr);
    CHECK_FALSE(state.nodes[0].setting("save").has_value());
    CHECK_FALSE(state.nodes[1].lag_bytes);
}

TEST_CASE("A state owns its pods, and its details are unknown until they are read") {
    const InstanceState state = World(sb_replica()).look();
    CHECK(state.listed_pods.use_count() == 1);
    CHECK(state.pods.front()->meta.name == "redis-0");
    CHECK_FALSE(state.nodes[0].settings);
    CHECK_FALSE(state.nodes[0].clients);
    CHECK_FALSE(state.nodes[0].users);
}
