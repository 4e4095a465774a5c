#include "rules/broken_replicas.h"
#include "tests/unit/healthy_instance.h"
#include "upgrade/named_restart.h"

#include <doctest/doctest.h>

using namespace redisctl;
using namespace redisctl::testing;

TEST_CASE("A timeout does not show that a server is stopped") {
    HealthyInstance instance;
    NodeState& node = instance.node("redis-2");
    const Error timeout{ErrorCode::timeout, "no answer", {}, {}, {}};
    CHECK_FALSE(rules::is_stopped(instance.state, node, timeout));
    node.not_running = Error{ErrorCode::unreachable, "the pod is Pending", {}, {}, "NOT_RUNNING"};
    CHECK(rules::is_stopped(instance.state, node, *node.not_running));
}

TEST_CASE("An unknown address in the master's list is not taken for a silent node") {
    HealthyInstance instance;
    CHECK(rules::is_attached_to_master(instance.state, instance.node("redis-2")));
    for (redis::AttachedReplica& entry : instance.view("redis-0").replicas) entry.host = "192.0.2.1";
    CHECK_FALSE(rules::is_attached_to_master(instance.state, instance.node("redis-2")));
}

TEST_CASE("A restart tolerates a broken replica, and must repair it only if it is named") {
    HealthyInstance instance;
    instance.view("redis-2").link_up = false;
    const Finding link_down{"REPLICA_LINK_DOWN", Severity::critical, "redis", "redis-2", "", ""};
    const Finding refused{"WRITES_REFUSED", Severity::critical, "redis", "redis-0", "", ""};
    const Finding emptied{"MASTER_EMPTIED", Severity::critical, "redis", "", "", ""};

    const NamedRestart repair(instance.state, {"redis-2"});
    CHECK(repair.tolerates(instance.state, link_down));
    CHECK(repair.tolerates(instance.state, refused));
    CHECK_FALSE(repair.tolerates(instance.state, emptied));
    CHECK_FALSE(repair.is_unrelated(link_down));

    const NamedRestart other(instance.state, {"redis-1"});
    CHECK(other.tolerates(instance.state, link_down));
    CHECK_FALSE(other.tolerates(instance.state, refused));
    CHECK(other.is_unrelated(link_down));
}
