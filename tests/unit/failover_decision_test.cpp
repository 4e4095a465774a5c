#include "doctor/failover_readiness.h"
#include "failover/decision.h"
#include "tests/unit/healthy_facts.h"

#include <doctest/doctest.h>

#include <random>

using namespace redisctl;
using namespace redisctl::failover;
using namespace redisctl::testing;

namespace {

struct MonitoredHosts : FactsWorld {
    MonitoredHosts() : FactsWorld(std::vector<net::HostPort>{{"10.0.0.1", 6379}, {"10.0.0.2", 6379}}) {
        facts.sentinels.push_back(watching(facts, "10.0.1.1:26379", 5'000, 60'000));
        facts.sentinels.front().word->replicas.push_back(remembered("10.0.0.2"));
    }
};

Plan decided_plan(const Facts& facts, const SwitchProgress& progress = {}) {
    return std::get<decision::Execute>(decide(facts, {}, progress).value()).plan;
}

bool is_refused(const Facts& facts) {
    const Decision next = decide(facts, {}, {}).value();
    const auto* execute = std::get_if<decision::Execute>(&next);
    return execute == nullptr || std::ranges::any_of(execute->plan.checks, refuses);
}

}  // namespace

TEST_CASE("The decision takes the best engine that the instance supports") {
    FactsWorld plain;
    CHECK(decided_plan(plain.facts).engine == "failover-command");
    plain.node("redis-0").abilities["failover"] = Ability::missing;
    CHECK(decided_plan(plain.facts).engine == "fenced");

    MonitoredHosts monitored;
    CHECK(decided_plan(monitored.facts).engine == "sentinel-ahead");
    monitored.facts.sentinels.front().hello_refusal = "NOPERM";
    CHECK(decided_plan(monitored.facts).engine == "sentinel");
}

TEST_CASE("The successor of a failed master is not switched away from") {
    const MonitoredHosts world;
    const Decision next = decide(world.facts, {}, {.failed_master = "10.0.0.9:6379"}).value();
    CHECK(std::holds_alternative<decision::AlreadyReplaced>(next));
}

TEST_CASE("A master that another failover has just promoted is not switched away from") {
    const FactsWorld world;
    const Decision next = decide(world.facts, {}, {.first_master = "redis-1"}).value();
    CHECK(std::get<decision::Refuse>(next).why.reason == "OTHER_MASTER");
}

TEST_CASE("Sentinels get a limited time to converge") {
    MonitoredHosts world;
    world.facts.sentinels.front().word->tilt = true;
    const auto reason = std::get<decision::Retry>(decide(world.facts, {}, {}).value()).reason;
    const Plan plan = decided_plan(world.facts, {.elapsed = Millis(10'000), .first_retry = {{reason, Millis(0)}}});
    CHECK(verdict(plan.checks, "sentinel-calm").starts_with("block"));
}

TEST_CASE("Doctor finds an obstacle exactly if a planned failover is refused") {
    const std::vector<void (*)(NodeFacts&)> faults{
        [](NodeFacts& node) { node.settings->values["appendonly"] = "yes"; },
        [](NodeFacts& node) { node.settings->values["replica-read-only"] = "no"; },
        [](NodeFacts& node) { node.settings->values["maxmemory"] = "1"; },
        [](NodeFacts& node) { node.settings->values["min-replicas-to-write"] = "5"; },
        [](NodeFacts& node) { node.abilities["replicaof"] = Ability::missing; },
        [](NodeFacts& node) { node.abilities["wait"] = Ability::denied; },
        [](NodeFacts& node) { node.info["rdb_bgsave_in_progress"] = "1"; },
        [](NodeFacts& node) { node.view->priority = 0; },
        [](NodeFacts& node) { node.view->version = "6.0.16"; },
        [](NodeFacts& node) { node.modules = not_read(); },
        [](NodeFacts& node) { node.admits_master.reset(); },
    };
    int refusals = 0;
    for (unsigned seed = 0; seed < 200; seed++) {
        CAPTURE(seed);
        std::mt19937 random(seed);
        FactsWorld world;
        for (unsigned i = 0; i <= seed % 4; i++) faults[random() % faults.size()](world.facts.nodes[random() % 3]);
        const bool refused = is_refused(world.facts);
        refusals += refused;
        // Doctor has not measured latency, and its Role cannot read the Lease.
        for (NodeFacts& node : world.facts.nodes) node.latency.reset();
        world.facts.kubernetes->lock_holder = not_read();
        CHECK(doctor::find_failover_obstacles(world.facts, {}).empty() == !refused);
    }
    CHECK(refusals > 20);
    CHECK(refusals < 180);
}
