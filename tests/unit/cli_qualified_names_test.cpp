#include "cli/qualified_names.h"

#include <doctest/doctest.h>

using namespace redisctl;
using namespace redisctl::cli;

TEST_CASE("a qualified name is a namespace, a slash and a name") {
    const auto name = split_qualified_name("team-1/redis");
    REQUIRE(name);
    CHECK(name->ns == "team-1");
    CHECK(name->name == "redis");
    for (const char* other : {"redis", "/run/redis.sock", "./backups", "shop/", "Shop/redis", "db1:6379/0", "-a/b"})
        CHECK_MESSAGE(!split_qualified_name(other), other);
}

TEST_CASE("the other names of nodes with a slash are not qualified") {
    for (const char* other : {"k8s-node/worker-3", "node/worker-3", "redis-node-0/sentinel"})
        CHECK_MESSAGE(!split_qualified_node(other), other);
    CHECK(split_qualified_node("shop/redis-node-0/sentinel")->name == "redis-node-0/sentinel");
}

TEST_CASE("a prefix selects the namespace, unless another one is selected") {
    std::string name = "pay/redis";
    std::string ns = "shop";
    CHECK(take_namespace(name, ns, "-n").error().code == ErrorCode::usage);
    ns.clear();
    REQUIRE(take_namespace(name, ns, "-n"));
    CHECK(ns == "pay");
    CHECK(name == "redis");
}
