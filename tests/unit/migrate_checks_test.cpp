#include "healthy_facts.h"
#include "migrate/checks.h"

#include <doctest/doctest.h>

#include <string>

using namespace redisctl;
using namespace redisctl::testing;

namespace {

// The node redis-1 stands for the master of the new instance.
struct MigrationCase {
    MigrationCase() {
        sides.source = "redis-0";
        sides.target = "redis-1";
        world.view("redis-1").role = redis::Role::master;
    }
    std::string check(const char* name, bool replace_all = false) const {
        return verdict(migrate::start_checks({world.facts, sides, lacking, migrate::Lending::none, replace_all}), name);
    }

    FactsWorld world;
    migrate::Sides sides;
    Result<migrate::Lacking> lacking = migrate::Lacking{};
};

}  // namespace

TEST_CASE("A migration deletes the keys of its target only with --replace-all") {
    MigrationCase one;
    CHECK(one.check("target-empty") == "ok: no keys");
    one.world.node("redis-1").info["db0"] = "keys=7,expires=0,avg_ttl=0";
    CHECK(one.check("target-empty") == "block: 7 keys");
    CHECK(one.check("target-empty", true) == "warn: 7 keys");
}

TEST_CASE("The target of a migration is a master with enough databases") {
    MigrationCase one;
    one.world.node("redis-1").settings->values["databases"] = "4";
    CHECK(one.check("databases") == "block: 4, the source has 16");
    one.world.view("redis-1").role = redis::Role::replica;
    CHECK(one.check("target-master") == "block: replica");
}

TEST_CASE("A setting that differs on purpose only warns in a migration") {
    MigrationCase one;
    one.world.node("redis-1").settings->values["maxmemory-policy"] = "allkeys-lru";
    CHECK(one.check("maxmemory-policy").starts_with("warn"));
}
