#include "migrate/services.h"

#include <doctest/doctest.h>

#include <string>

using namespace redisctl;

namespace {

struct Shop {
    InstanceState state;
    fleet::Node node;
    kube::Pod pod;

    Shop() {
        kube::Service& old = state.movable_services.emplace_back();
        old.meta.name = "redis";
        old.selector = {{"app", "old"}, {"role", "master"}};
        old.ports = {{"redis", 6379, "redis"}};
        node.pod = "new-0";
        node.address.port = 6379;
        pod.meta.labels = {{std::string(kube::pod_name_label), "new-0"}};
        pod.containers.emplace_back().ports = {{"redis", 6379}};
    }

    kube::Service& service() { return state.movable_services.front(); }

    bool stays_for(const char* reason, const std::string& obstacle = "") const {
        const migrate::Routes routes = migrate::routes_there(state, node, pod, obstacle);
        return routes.ahead.empty() && routes.notes.at(0).find(reason) != std::string::npos;
    }
};

}  // namespace

TEST_CASE_FIXTURE(Shop, "A Service stays where its clients would not reach the new master") {
    CHECK(stays_for("another password", "another password"));
    pod.containers.front().ports = {{"tcp", 6379}};
    CHECK(stays_for("targetPort redis does not match"));
    service().ports.front().target_port = "6379";
    CHECK(migrate::routes_there(state, node, pod, "").ahead.size() == 1);
    state.nodes.emplace_back().view.emplace();
    state.nodes.back().view->master_host = "redis.shop.svc";
    CHECK(stays_for("replicas use it"));
    service().meta.owners.emplace_back().controller = true;
    CHECK(stays_for("it is owned by a controller"));
}

TEST_CASE_FIXTURE(Shop, "A Service gets its own selector back, behind the hand-over where that selects no pod before") {
    const migrate::Routes there = migrate::routes_there(state, node, pod, "");
    changes::Plan plan;
    migrate::add_own_selectors(plan, there);
    const auto& noted = std::get<changes::Annotate>(plan.steps.at(0).action).values;
    service().meta.annotations.insert(noted.begin(), noted.end());
    pod.meta.labels = {{"app", "old"}};
    CHECK(migrate::routes_back(state, pod).behind.at(0).to == there.ahead.at(0).from);
    pod.meta.labels["role"] = "master";
    CHECK(migrate::routes_back(state, pod).ahead.at(0).to == there.ahead.at(0).from);
}
