#include "migrate/services.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

using namespace redisctl;

namespace {

struct Shop {
    InstanceState state;
    fleet::Node node;
    kube::Labels labels;

    Shop() {
        kube::Service& old = state.movable_services.emplace_back();
        old.meta.name = "redis";
        old.selector = {{"app", "old"}, {"role", "master"}};
        old.ports = {{"redis", 6379, "redis"}};
        node.pod = "new-0";
        node.address.port = 6379;
        labels = {{std::string(kube::pod_name_label), "new-0"}};
    }

    kube::Service& service() { return state.movable_services.front(); }

    bool stays_for(const char* reason, const std::string& obstacle = "") const {
        const migrate::Routes routes = migrate::routes_there(state, node, labels, obstacle);
        return routes.ahead.empty() && routes.unmoved.at("redis").find(reason) != std::string::npos;
    }
};

}  // namespace

TEST_CASE_FIXTURE(Shop, "A Service stays where its clients would not reach the new master") {
    CHECK(stays_for("another password", "another password"));
    CHECK(migrate::routes_there(state, node, labels, "").ahead.size() == 1);
    state.nodes.emplace_back().view = redis::NodeView{};
    state.nodes.back().view->master_host = "redis.shop.svc";
    CHECK(migrate::routes_there(state, node, labels, "").ahead.size() == 1);
    state.nodes.back().of_other_system = true;
    CHECK(stays_for("the new instance uses it"));
    service().meta.owners.emplace_back().controller = true;
    CHECK(stays_for("it is owned by a controller"));
}

TEST_CASE_FIXTURE(Shop, "A Service gets its own selector back, behind the hand-over where that selects no pod before") {
    const migrate::Routes there = migrate::routes_there(state, node, labels, "");
    changes::Plan plan;
    migrate::add_own_selectors(plan, there);
    const auto& noted = std::get<changes::Annotate>(plan.steps.at(0).action).values;
    service().meta.annotations.insert(noted.begin(), noted.end());
    CHECK(there.ahead.at(0).target_port.to == "6379");
    service().ports.front().target_port = "6379";
    labels = {{"app", "old"}};
    CHECK(migrate::routes_back(state, labels).behind.at(0).to == there.ahead.at(0).from);
    labels["role"] = "master";
    CHECK(migrate::routes_back(state, labels).ahead.at(0).to == there.ahead.at(0).from);
    CHECK(migrate::routes_back(state, labels).ahead.at(0).target_port.to == "redis");
}

TEST_CASE_FIXTURE(Shop, "Only a Service that moves needs the permission to patch it") {
    state.kubernetes.emplace().reviews = {{{"patch", "", "services", "shop", "redis"}, kube::Permission::denied, ""},
                                          {{"create", "", "leases", "shop", ""}, kube::Permission::denied, ""}};
    for (const bool moves : {true, false}) {
        CAPTURE(moves);
        const migrate::Routes routes = migrate::routes_there(state, node, labels, moves ? "" : "another password");
        std::vector<changes::Check> warnings;
        migrate::warn_of_denied_services(routes, state.kubernetes, warnings);
        CHECK(std::ranges::count(warnings, "service-moves", &changes::Check::name) == (moves ? 1 : 0));

        std::vector<kube::Review> reviews = state.kubernetes->reviews;
        migrate::drop_reviews_of_unmoved_services(routes, state, reviews);
        CHECK(reviews.size() == (moves ? 2 : 1));
        CHECK(reviews.back().access.resource == "leases");
    }
}
