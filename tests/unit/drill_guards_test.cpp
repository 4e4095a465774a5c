#include "drill/guards.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

using namespace redisctl;
using namespace redisctl::drill;

namespace {

InstanceState healthy() {
    InstanceState state;
    state.name = "redis";
    state.ns = "staging";
    state.masters.agreed = "redis-0";
    NodeState replica;
    replica.name = "redis-1";
    replica.view = redis::NodeView{};
    replica.view->role = redis::Role::replica;
    replica.view->link_up = true;
    state.nodes = {replica};
    return state;
}

GuardFacts allowed(const InstanceState& system) {
    GuardFacts facts{&system, "staging"};
    facts.named = true;
    facts.ends_master = true;
    facts.allowance = {Allowance::Is::given, Millis(3'600'000)};
    facts.lasts = Millis(45'000);
    facts.writes = 100;
    facts.clients = 2;
    facts.backup_age = 3'600;
    return facts;
}

std::string refusing(const GuardFacts& facts, const std::vector<std::string>& overrides = {}) {
    const auto checks = guards(facts, overrides);
    REQUIRE(checks);
    std::string names;
    for (const changes::Check& check : *checks)
        if (changes::refuses(check)) names += check.name + " ";
    return names;
}

}  // namespace

TEST_CASE("A system that may suffer passes all guards") {
    const InstanceState system = healthy();
    CHECK(refusing(allowed(system)) == "");
}

TEST_CASE("Each guard refuses by itself") {
    const InstanceState system = healthy();
    GuardFacts facts = allowed(system);
    for (const Allowance::Is is : {Allowance::Is::none, Allowance::Is::of_another, Allowance::Is::too_long}) {
        facts.allowance.is = is;
        CHECK(refusing(facts) == "allowed ");
    }
    facts = allowed(system);
    facts.own_clients = {{"haproxy", ""}, {"other", "db9:6379 is another system"}};
    CHECK(refusing(facts) == "client ");
    facts = allowed(system);
    facts.writes = 101;
    CHECK(refusing(facts) == "clients ");
    facts = allowed(system);
    facts.free_memory = 5'000'000;
    CHECK(refusing(facts) == "");
    facts.lasts *= 2;
    CHECK(refusing(facts) == "memory ");
    facts = allowed(system);
    facts.named = false;
    CHECK(refusing(facts) == "target ");
    facts = allowed(system);
    facts.clients = 11;
    CHECK(refusing(facts) == "clients ");
    facts.clients.reset();
    CHECK(refusing(facts) == "clients ");
    facts = allowed(system);
    facts.backup_age = 2 * 24 * 3'600;
    CHECK(refusing(facts) == "backup ");
    facts = allowed(system);
    facts.unsaved = "redis-0 saves nothing";
    CHECK(refusing(facts) == "persistence ");
    CHECK(refusing(facts, {"persistence"}) == "");
    facts.ends_master = false;
    CHECK(refusing(facts) == "");
    InstanceState alone = healthy();
    alone.nodes.clear();
    CHECK(refusing(allowed(alone)) == "replicas ");
}

TEST_CASE("A name that sounds like the real one refuses, a word that only has its letters does not") {
    InstanceState system = healthy();
    for (const char* name : {"prod", "prod-eu", "shop-production", "LIVE", "redis.live", "redisprod", "proddb"}) {
        system.ns = name;
        CHECK_MESSAGE(refusing(allowed(system)) == "name ", name);
    }
    for (const char* name : {"products", "reproduce", "delivery", "olive", "alive2", "preprod", "nonprod"}) {
        system.ns = name;
        CHECK_MESSAGE(refusing(allowed(system)) == "", name);
    }
}

TEST_CASE("The names of the servers count, whatever their instance was called") {
    InstanceState system = healthy();
    system.nodes.front().name = "db2.prod.example.com:6379";
    CHECK(refusing(allowed(system)) == "name ");
}

TEST_CASE("A rollout refuses, and cannot be overridden") {
    InstanceState system = healthy();
    kube::StatefulSet set;
    set.ready_replicas = set.replicas;
    system.kubernetes.emplace().workloads = std::vector{set};
    CHECK(refusing(allowed(system)) == "");
    set.update_revision = "next";
    system.kubernetes->workloads = std::vector{set};
    CHECK(refusing(allowed(system)) == "rollout ");
    CHECK(!guards(allowed(system), {"rollout"}));
}

TEST_CASE("What is there to protect others cannot be overridden") {
    const InstanceState system = healthy();
    GuardFacts facts = allowed(system);
    facts.clients = 50;
    CHECK(refusing(facts, {"clients"}) == "");
    CHECK(!guards(facts, {"allowed"}));
    CHECK(!guards(facts, {"replicas"}));
}
