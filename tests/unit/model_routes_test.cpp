#include "fleet/grouping.h"
#include "model/routes.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>

using namespace redisctl;
using namespace redisctl::testing;
using namespace redisctl::model;
using namespace redisctl::rules;

namespace {

const std::string by_name(kube::pod_name_label);

// Only the first pod has tier=gold, which Service front selects.
fleet::Listed with_front_service(fleet::Listed listed, const std::string& cluster_ip = "10.96.0.9") {
    listed.pods[0].meta.labels["tier"] = "gold";
    listed.services.push_back(service("front", {{"tier", "gold"}}, 6379, cluster_ip));
    make_slices(listed);
    return listed;
}

kube::Service& front_of(World& world) {
    return *std::ranges::find(world.instance().services, "front", [](const auto& one) { return one.meta.name; });
}

std::string type_of_front(World& world) {
    const InstanceState state = world.look();
    return std::ranges::find(state.routes, "front", &ServiceState::name)->type;
}

}  // namespace

TEST_CASE("A label may be changed only if no owner can select by it") {
    World world(with_front_service(bitnami_replication(2)));
    fleet::Instance& instance = world.instance();
    CHECK_FALSE(may_change_label(InstanceState(instance), "tier"));  // the selector is unknown
    instance.owner_selectors["redis-master"] = {};
    CHECK(may_change_label(InstanceState(instance), "tier"));
    CHECK_FALSE(may_change_label(InstanceState(instance), by_name));
    instance.owner_selectors["redis-master"].match["tier"] = "gold";
    CHECK_FALSE(may_change_label(InstanceState(instance), "tier"));
}

TEST_CASE("A Service whose label cannot move is pinned to a pod, and gets its selector back") {
    World world(with_front_service(bitnami_replication(2)));
    kube::Service& front = front_of(world);
    const kube::Labels original = front.selector;
    front.selector = selector_for(world.unread(), front, world.node("redis-replicas-0"));
    CHECK(front.selector == kube::Labels{{by_name, "redis-replicas-0"}});

    front.meta.annotations[fleet::original_selector_annotation] = selector_text(original);
    CHECK(selector_for(world.unread(), front, world.node("redis-replicas-1")) ==
          kube::Labels{{by_name, "redis-replicas-1"}});
    CHECK(selector_for(world.unread(), front, world.node("redis-master-0")) == original);
}

TEST_CASE("A Service that selects only the master is the master's, whatever it is called") {
    for (const char* cluster_ip : {"10.96.0.9", "None"}) {
        World world(with_front_service(bitnami_replication(2), cluster_ip));
        CHECK(type_of_front(world) == "master");
    }
}

TEST_CASE("A label that has moved with the master still counts while another Service is pinned") {
    World world(with_front_service(bitnami_replication(2)));
    kube::Service pinned = front_of(world);
    pinned.meta.name = "pinned";
    pinned.selector = {{by_name, "redis-master-0"}};
    pinned.meta.annotations[fleet::original_selector_annotation] = "index=0";
    world.instance().services.push_back(pinned);
    CHECK(type_of_front(world) == "other");
    world.instance().owner_selectors["redis-master"] = {};
    CHECK(type_of_front(world) == "master");
}

TEST_CASE("A Service through which the Sentinels reach a node never moves") {
    fleet::Listed listed = with_front_service(bitnami_sentinel(3));
    listed.pods[0].meta.labels["role"] = listed.services.back().selector["role"] = "master";
    World world(std::move(listed));
    CHECK(type_of_front(world) == "master");
    world.sentinel(0).masters[0].host = "10.96.0.9";
    CHECK(type_of_front(world) == "other");
}
