#include "healthy_instance.h"
#include "migrate/checks.h"
#include "migrate/user_rules.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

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
        return verdict(
            migrate::start_checks({world.state, sides, lacking, migrate::MasterauthChange::none, replace_all}), name);
    }

    HealthyInstance world;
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
    (*one.world.node("redis-1").settings)["databases"] = "4";
    CHECK(one.check("databases") == "block: 4; the source has 16");
    one.world.view("redis-1").role = redis::Role::replica;
    CHECK(one.check("target-master") == "block: replica");
}

TEST_CASE("An unknown later target passes, and an unknown later source only with an override") {
    MigrationCase one;
    one.world.view("redis-1").version = "12.0.0";
    CHECK(one.check("format").starts_with("ok"));
    one.world.view("redis-0").version = "13.0.0";
    std::vector<changes::Check> checks = migrate::start_checks({one.world.state, one.sides, one.lacking});
    CHECK(verdict(checks, "format").starts_with("unknown"));
    CHECK(migrate::override_start_checks(checks, {"format"}));
    CHECK(verdict(checks, "format").starts_with("warn"));
}

TEST_CASE("The way back to Redis 6.0 loses keys with an expiry from 7.0 on") {
    MigrationCase one;
    one.world.view("redis-0").version = "6.0.16";
    one.world.view("redis-1").version = "6.2.6";
    CHECK(one.check("way-back") == "ok: yes");
    one.world.view("redis-1").version = "7.0.15";
    CHECK(one.check("way-back").starts_with("warn: would drop: SET with an expiry"));
    one.world.view("redis-0").version = "6.2.6";
    CHECK(one.check("way-back") == "ok: yes");
}

TEST_CASE("An ACL rule is dropped only if the user keeps the same rights") {
    CHECK(migrate::rules_of("user a on #12ab ~* (~logs:* +get) +@all") ==
          std::vector<std::string>{"on", "~*", "(~logs:* +get)", "+@all"});
    CHECK(migrate::may_drop_rule("+post", "Unknown command or category name in ACL"));
    CHECK(migrate::may_drop_rule("alldbs", "Syntax error"));
    CHECK_FALSE(migrate::may_drop_rule("-config|set", "Unknown command or category name in ACL"));
    CHECK_FALSE(migrate::may_drop_rule("db=1", "Syntax error"));
}

TEST_CASE("A setting that differs on purpose only warns in a migration") {
    MigrationCase one;
    (*one.world.node("redis-1").settings)["maxmemory-policy"] = "allkeys-lru";
    CHECK(one.check("maxmemory-policy").starts_with("warn"));
}
