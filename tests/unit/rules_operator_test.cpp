#include "rules/operator.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::testing;

namespace {

using Lines = std::vector<std::string>;

// A state as of the operator's pods; what they look like is the recognition's own test.
struct Operated {
    Operated() : world(sb_replica()) {
        state = world.look();
        state.system = "spotahome";
        spec.name = "cache";
        spec.redis = 3;
        spec.sentinels = 0;
    }

    Lines codes() const {
        Lines all;
        for (const Finding& finding : state.findings) all.push_back(finding.code);
        return all;
    }
    void add() { rules::add_failover_spec(state, spec); }

    World world;
    InstanceState state;
    kube::FailoverSpec spec;
};

}  // namespace

TEST_CASE("A RedisFailover that fits its pods adds nothing") {
    Operated it;
    it.add();
    CHECK(it.codes() == Lines{});
    CHECK(it.state.system == "spotahome");
    CHECK(it.state.health == model::Health::healthy);
}

TEST_CASE("Bootstrap mode is what the RedisFailover says") {
    Operated it;
    it.spec.bootstrap_host = "10.0.0.9";
    it.spec.bootstrap_port = "6379";
    it.state.findings.push_back({"ORPHAN", Severity::warning, "", "redis-0", "", ""});
    it.add();
    CHECK(it.state.system == "spotahome-bootstrap");
    CHECK(it.state.evidence.back() == "RedisFailover cache has bootstrapNode 10.0.0.9:6379");
    CHECK(it.codes() == Lines{});
}

TEST_CASE("Too few pods, two masters, and a resource that is gone or not to be read") {
    Operated few;
    few.spec.redis = 5;
    few.add();
    REQUIRE(few.codes() == Lines{"OPERATOR_COUNT"});
    CHECK(few.state.findings.front().message ==
          "the RedisFailover specifies 5 Redis pods, but the actual count is 3: the operator makes no repairs until "
          "the counts match");
    CHECK(few.state.health == model::Health::degraded);

    Operated two;
    two.state.nodes[1].view->role = redis::Role::master;
    two.add();
    CHECK(two.codes() == Lines{"OPERATOR_STANDS_STILL"});

    Operated gone;
    rules::add_failover_spec(gone.state, fail(ErrorCode::not_found, "no such thing"));
    CHECK(gone.codes() == Lines{"OPERATOR_RESOURCE_MISSING"});

    Operated denied;
    rules::add_failover_spec(denied.state, fail(ErrorCode::forbidden, "may not get"));
    REQUIRE(denied.codes() == Lines{"OPERATOR_RESOURCE_UNKNOWN"});
    CHECK(denied.state.health == model::Health::healthy);
}

TEST_CASE("Whether the operator runs is known only where its Deployment is found") {
    kube::Deployment deployment;
    deployment.meta.ns = "redis-operator";
    deployment.meta.name = "redis-operator";
    deployment.ready_replicas = 1;
    Operated runs;
    rules::add_operator(runs.state, std::vector{deployment});
    CHECK(runs.codes() == Lines{});

    deployment.ready_replicas = 0;
    Operated down;
    rules::add_operator(down.state, std::vector{deployment});
    REQUIRE(down.codes() == Lines{"OPERATOR_NOT_READY"});
    CHECK(down.state.findings.front().message ==
          "the operator is down (0 of 1 pods of Deployment redis-operator/redis-operator are ready), so it makes no "
          "repairs and sets no labels");

    Operated outside;
    rules::add_operator(outside.state, std::vector<kube::Deployment>{});
    CHECK(outside.codes() == Lines{"OPERATOR_UNKNOWN"});
    Operated other;
    other.state.system = "sb-replica";
    rules::add_operator(other.state, fail(ErrorCode::forbidden, "may not list"));
    CHECK(other.codes() == Lines{});
}

TEST_CASE("What Kubernetes forbids the operator is named, and what is unknown is not") {
    const kube::Deployment deployment;
    const std::vector<kube::Access> wanted = rules::operator_access("default");
    std::vector<kube::Review> reviews;
    for (const kube::Access& access : wanted) reviews.push_back({access, kube::Permission::allowed, ""});
    reviews.back().permission = kube::Permission::unknown;
    Operated may;
    rules::add_operator_rights(may.state, deployment, reviews);
    CHECK(may.codes() == Lines{});

    reviews.front().permission = kube::Permission::denied;
    Operated may_not;
    rules::add_operator_rights(may_not.state, deployment, reviews);
    REQUIRE(may_not.codes() == Lines{"OPERATOR_FORBIDDEN"});
    CHECK(may_not.state.findings.front().message ==
          "the operator lacks permissions (list redisfailovers): it cannot repair this instance");
}

TEST_CASE("What is read of a RedisFailover and of Deployments") {
    const auto plain = kube::parse_failover_spec(
        R"({"kind":"RedisFailover","metadata":{"name":"cache"},"spec":{"redis":{"replicas":5},"sentinel":{}}})");
    REQUIRE(plain);
    CHECK(plain->name == "cache");
    CHECK(plain->redis == 5);
    CHECK(plain->sentinels == 3);
    CHECK_FALSE(plain->bootstrapping());
    const auto bootstrap = kube::parse_failover_spec(
        R"({"kind":"RedisFailover","metadata":{"name":"cache"},"spec":{"bootstrapNode":{"host":"10.0.0.9"}}})");
    REQUIRE(bootstrap);
    CHECK(bootstrap->bootstrap_host == "10.0.0.9");
    CHECK(bootstrap->bootstrap_port == "6379");
    const auto list = kube::parse_deployments(
        R"({"kind":"DeploymentList","metadata":{},"items":[{"metadata":{"name":"a","namespace":"b"},"spec":{"replicas":2},"status":{"readyReplicas":1}}]})");
    REQUIRE(list);
    REQUIRE(list->items.size() == 1);
    CHECK(list->items[0].meta.name == "a");
    CHECK(list->items[0].replicas == 2);
    CHECK(list->items[0].ready_replicas == 1);
    CHECK_FALSE(kube::parse_failover_spec(R"({"kind":"Pod"})"));
}
