#include "drill/guards.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

using namespace redisctl;
using namespace redisctl::drill;

namespace {

topology::Picture healthy() {
    topology::Picture picture;
    picture.name = "redis";
    picture.ns = "staging";
    picture.master = "redis-0";
    topology::NodePicture replica;
    replica.name = "redis-1";
    replica.view.emplace();
    replica.view->role = redis::Role::replica;
    replica.view->link_up = true;
    picture.nodes = {replica};
    return picture;
}

GuardFacts allowed(const topology::Picture& picture) {
    GuardFacts facts{&picture, "staging"};
    facts.named = true;
    facts.ends_master = true;
    facts.allowed_for = 3'600;
    facts.clients = 2;
    facts.backup_age = 3'600;
    return facts;
}

std::string refusing(const GuardFacts& facts, const std::vector<std::string>& overrides = {}) {
    const auto checks = guards(facts, overrides);
    REQUIRE(checks);
    std::string names;
    for (const failover::Check& check : *checks)
        if (failover::refuses(check)) names += check.name + " ";
    return names;
}

}  // namespace

TEST_CASE("A system that may suffer passes all guards") {
    const topology::Picture picture = healthy();
    CHECK(refusing(allowed(picture)) == "");
}

TEST_CASE("Each guard refuses by itself") {
    const topology::Picture picture = healthy();
    GuardFacts facts = allowed(picture);
    facts.allowed_for.reset();
    CHECK(refusing(facts) == "allowed ");
    facts = allowed(picture);
    facts.named = false;
    CHECK(refusing(facts) == "target ");
    facts = allowed(picture);
    facts.clients = 11;
    CHECK(refusing(facts) == "clients ");
    facts.clients.reset();
    CHECK(refusing(facts) == "clients ");
    facts = allowed(picture);
    facts.backup_age = 2 * 24 * 3'600;
    CHECK(refusing(facts) == "backup ");
    facts = allowed(picture);
    facts.unsaved = "redis-0 saves nothing";
    CHECK(refusing(facts) == "persistence ");
    CHECK(refusing(facts, {"persistence"}) == "");
    facts.ends_master = false;
    CHECK(refusing(facts) == "");
    topology::Picture alone = healthy();
    alone.nodes.clear();
    CHECK(refusing(allowed(alone)) == "replicas ");
}

TEST_CASE("A name that sounds like the real one refuses, a word that only has its letters does not") {
    topology::Picture picture = healthy();
    for (const char* name : {"prod", "prod-eu", "shop-production", "LIVE", "redis.live"}) {
        picture.ns = name;
        CHECK_MESSAGE(refusing(allowed(picture)) == "name ", name);
    }
    for (const char* name : {"products", "reproduce", "delivery", "olive", "alive2"}) {
        picture.ns = name;
        CHECK_MESSAGE(refusing(allowed(picture)) == "", name);
    }
}

TEST_CASE("What is there to protect others cannot be overridden") {
    const topology::Picture picture = healthy();
    GuardFacts facts = allowed(picture);
    facts.clients = 50;
    CHECK(refusing(facts, {"clients"}) == "");
    CHECK(!guards(facts, {"allowed"}));
    CHECK(!guards(facts, {"replicas"}));
}
