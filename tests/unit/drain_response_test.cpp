#include "guard/drain_response.h"

#include "healthy_instance.h"
#include "model/hardening.h"
#include "promotion/checks/pre_checks.h"
#include "rules/drain_findings.h"

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <vector>

using namespace redisctl;

namespace {

using Action = drain::DrainResponse::Action;
using Pods = std::set<std::string>;

fleet::Listed with_stop_hooks() {
    fleet::Listed listed = testing::sb_replica();
    for (kube::Pod& pod : listed.pods)
        pod.containers.front().pre_stop = model::PodHook().command("true", model::stop_hook_name);
    return listed;
}

drain::DrainSigns cordoned(const Pods& pods) {
    drain::DrainSigns signs;
    for (const std::string& pod : pods) signs[pod] = "cordoned";
    return signs;
}

drain::DrainResponse response_of(testing::HealthyInstance& redis, const Pods& drained) {
    return drain::respond_to_drain(redis.state, redis.node("redis-0"), cordoned(drained));
}

kube::DisruptionBudget budget_of_all(int64_t healthy, int64_t desired) {
    kube::DisruptionBudget budget;
    budget.meta.name = "chart";
    budget.selector.present = true;
    budget.current_healthy = healthy;
    budget.desired_healthy = desired;
    budget.disruptions_allowed = healthy > desired ? healthy - desired : 0;
    return budget;
}

kube::DisruptionBudget reserved(kube::DisruptionBudget budget) {
    budget.disrupted_pods["redis-0"] = "2026-01-01T00:00:00Z";
    return budget;
}

std::string limit_with(testing::HealthyInstance& redis, const std::vector<kube::DisruptionBudget>& budgets) {
    redis.state.kubernetes->budgets = budgets;
    const std::vector<Finding> findings = rules::find_drain_limits(redis.state, "guard");
    return findings.empty() ? "" : findings.front().code;
}

}  // namespace

TEST_CASE("drain: a cordoned pool moves one replica, and only while all pods are healthy") {
    testing::HealthyInstance redis;
    const Pods all{"redis-0", "redis-1", "redis-2"};
    CHECK(response_of(redis, {"redis-1"}).action == Action::none);
    CHECK(response_of(redis, {"redis-0", "redis-1"}).action == Action::evacuate);
    CHECK(response_of(redis, all).action == Action::move_replica);
    SUBCASE("a pod is missing") {
        redis.state.missing_pods = 1;
    }
    SUBCASE("a pod is being deleted") {
        redis.node("redis-2").terminating = true;
    }
    SUBCASE("a link is down") {
        redis.view("redis-2").link_up = false;
    }
    SUBCASE("a replica has other data") {
        redis.view("redis-2").replid = testing::history_b;
    }
    CHECK(response_of(redis, all).action == Action::blocked);
}

TEST_CASE("drain: a master with a stop hook is not held, and hands over when it is deleted") {
    testing::HealthyInstance redis(with_stop_hooks());
    const Pods all{"redis-0", "redis-1", "redis-2"};
    CHECK(drain::plan_holds(redis.state, {"redis-0"}, {}, {}) == drain::Holds());
    CHECK(limit_with(redis, {budget_of_all(3, 2)}).empty());
    CHECK(response_of(redis, all).action == Action::none);
    redis.node("redis-0").terminating = true;
    CHECK(response_of(redis, all).action == Action::hand_over);
    CHECK(response_of(redis, all).avoid.empty());
    CHECK(response_of(redis, {"redis-1"}).avoid == std::vector<std::string>{"redis-1"});
}

TEST_CASE("drain: a deleted master hands over to a replica that is in sync but not Ready, if its Services allow it") {
    for (const bool publishes_not_ready : {false, true}) {
        CAPTURE(publishes_not_ready);
        fleet::Listed listed = with_stop_hooks();
        listed.pods[1].ready = listed.pods[2].ready = false;
        for (kube::Service& service : listed.services) service.publish_not_ready = publishes_not_ready;
        testing::HealthyInstance redis(listed);
        const auto pod_check = [&] {
            return testing::verdict(failover::pre_checks(redis.state, {}, "redis-1").value(), "pod", "redis-1");
        };
        CHECK(pod_check().starts_with("block"));
        redis.node("redis-0").terminating = true;
        CHECK((response_of(redis, {}).action == Action::hand_over) == publishes_not_ready);
        CHECK(pod_check().starts_with(publishes_not_ready ? "warn" : "block"));
    }
}

TEST_CASE("drain: a silent master on a NotReady node is left to the emergency failover") {
    testing::HealthyInstance redis;
    redis.silence("redis-0");
    redis.node("redis-0").worker.is_not_ready = true;
    CHECK(response_of(redis, {"redis-0"}).action == Action::none);
}

TEST_CASE("drain: a reservation yields to the drain of a replica") {
    const testing::HealthyInstance redis;
    const auto holds = [&](const Pods& drained) {
        return drain::plan_holds(redis.state, {"redis-0"}, {budget_of_all(3, 2)}, cordoned(drained));
    };
    CHECK(holds({}).own.empty());
    CHECK(holds({}).reserved.at("chart") == Pods{"redis-0"});
    CHECK(holds({"redis-1"}).reserved.empty());
    CHECK(holds({"redis-0", "redis-1"}).reserved.at("chart") == Pods{"redis-0"});
}

TEST_CASE("drain: a replica may use the master's reservation, and no more") {
    testing::HealthyInstance redis;
    const auto may_disrupt = [&](const kube::DisruptionBudget& budget) {
        return drain::may_disrupt(redis.node("redis-1"), redis.node("redis-0"), {budget});
    };
    CHECK(may_disrupt(reserved(budget_of_all(2, 2))));
    CHECK_FALSE(may_disrupt(reserved(budget_of_all(2, 3))));
    CHECK_FALSE(may_disrupt(budget_of_all(3, 3)));
}

TEST_CASE("drain: each remaining limit has a finding") {
    testing::HealthyInstance redis;
    CHECK(limit_with(redis, {}).empty());
    CHECK(limit_with(redis, {reserved(budget_of_all(2, 2))}) == "DRAIN_NEEDS_CORDON");
    CHECK(limit_with(redis, {budget_of_all(3, 2)}) == "DRAIN_EVICTS_MASTER");
    CHECK(limit_with(redis, {reserved(budget_of_all(2, 1))}) == "DRAIN_EVICTS_MASTER");
    CHECK(limit_with(redis, {budget_of_all(3, 3)}) == "DRAIN_BLOCKED");
    CHECK(limit_with(redis, {budget_of_all(3, 2), budget_of_all(3, 2)}) == "DRAIN_BLOCKED");
}
