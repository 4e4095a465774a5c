#include "promotion/master_address.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>

#include <string>

using namespace redisctl;
using namespace redisctl::testing;

namespace {

std::string direct_host(World& world, const std::string& master) {
    return failover::address_to_follow(world.look(), master).direct.host;
}

void follow_host(World& world, const std::string& host) {
    for (const char* replica : {"redis-1", "redis-2"}) world.view(replica).master_host = host;
}

}  // namespace

TEST_CASE("Replicas that follow a pod by name get the new master's name in the same spelling") {
    World world(sb_replica());
    follow_host(world, "redis-0.redis-headless");
    CHECK(direct_host(world, "redis-0") == "redis-0.redis-headless");
    CHECK(direct_host(world, "redis-1") == "redis-1.redis-headless");
    CHECK_FALSE(failover::address_to_follow(world.look(), "redis-1").service);
}

TEST_CASE("Replicas that follow an IP get an IP") {
    World world(sb_replica());
    CHECK(direct_host(world, "redis-0") == world.node("redis-0").address.host);
    CHECK(direct_host(world, "redis-1") == world.node("redis-1").address.host);
}

TEST_CASE("A pod's name is not used if its governing Service does not exist") {
    World world(sb_replica());
    follow_host(world, world.node("redis-0").dns_name);
    for (const char* replica : {"redis-1", "redis-2"}) world.view(replica).link_up = false;
    CHECK(direct_host(world, "redis-0") == world.node("redis-0").dns_name);
    std::erase_if(world.instance().services, [](const kube::Service& one) { return one.cluster_ip == "None"; });
    CHECK(direct_host(world, "redis-0") == world.node("redis-0").address.host);
}

TEST_CASE("The master's Service is never a direct address, because it moves") {
    World world(sb_replica());
    follow_host(world, "redis-master.default.svc");
    for (const char* master : {"redis-0", "redis-1"}) {
        const failover::MasterAddress address = failover::address_to_follow(world.look(), master);
        CHECK(address.direct.host == world.node(master).dns_name);
        REQUIRE(address.service);
        CHECK(address.service->name == "redis-master");
        CHECK(address.service->address.host == "redis-master.default.svc");
    }
}
