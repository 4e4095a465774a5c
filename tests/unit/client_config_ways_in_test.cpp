#include "client_config/ways_in.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::testing;
using Texts = std::vector<std::string>;

namespace {

Texts shown(const std::vector<net::HostPort>& ways) {
    Texts out;
    for (const auto& way : ways) out.push_back(net::to_string(way));
    return out;
}

}  // namespace

TEST_CASE("A Service's ways in: its load balancer, external IPs, then its port on the machines of its pods") {
    World world(sb_replica());
    InstanceState instance = world.look();
    auto service = instance.services.front();
    CHECK(clients::ways_into(service, 6379, instance, {"redis-0"}).empty());
    service.outside = {"redis.example.com", "203.0.113.9"};
    service.ports.front().node_port = 31000;
    for (const kube::Pod* pod : instance.pods)
        const_cast<kube::Pod*>(pod)->machine_ip = "192.0.2." + pod->meta.name.substr(6);
    CHECK(shown(clients::ways_into(service, service.ports.front().port, instance, {"redis-0", "redis-1"})) ==
          Texts{"redis.example.com:6379", "203.0.113.9:6379", "192.0.2.0:31000", "192.0.2.1:31000"});
}

TEST_CASE("Only what leads to one pod alone, and stays with it, is the way to a node") {
    World world(sb_replica());
    InstanceState instance = world.look();
    for (auto& service : instance.services) service.outside = {"203.0.113.9"};
    // Its Services are for the master, or for all.
    CHECK(clients::ways_to_node(instance.nodes[0], instance).empty());
    // A pod in its machine's network is reached as it is.
    const_cast<kube::Pod*>(instance.pods[1])->machine_ip = instance.pods[1]->ip;
    CHECK(shown(clients::ways_to_node(instance.nodes[1], instance)) ==
          Texts{net::to_string(instance.nodes[1].address)});
}

TEST_CASE("What servers tell, and who gets there from outside") {
    fleet::Node node;
    node.dns_name = "redis-0.redis-headless.shop.svc";
    const std::vector<net::HostPort> ways = {{"203.0.113.9", 6379}};
    CHECK(clients::works_outside({"203.0.113.9", 6379}, node, ways));
    CHECK(clients::works_outside({"redis-0.example.com", 6379}, node, ways));
    for (const char* inside : {"10.0.0.1", "fd00::1", "redis-0", "redis-0.redis-headless",
                               "redis-0.redis-headless.shop.svc.cluster.local"}) {
        INFO(inside);
        CHECK_FALSE(clients::works_outside({inside, 6379}, node, ways));
    }
    CHECK_FALSE(clients::works_outside({"203.0.113.9", 6380}, node, ways));
}
