#include "fleet/finder.h"
#include "rules/outdated_pods.h"

#include <doctest/doctest.h>

#include <deque>
#include <string>
#include <vector>

using namespace redisctl;

TEST_CASE("Outdated pods are left to a rolling update of any of the instance's StatefulSets") {
    for (const std::string rolling : {"redis-master", "redis-replicas"}) {
        InstanceState state;
        state.ns = "shop";
        std::vector<kube::StatefulSet> sets;
        std::deque<kube::Pod> pods;
        for (const std::string name : {"redis-master", "redis-replicas"}) {
            kube::StatefulSet& set = sets.emplace_back();
            set.meta.name = name;
            set.update_revision = "new";
            set.update_strategy = name == rolling ? "RollingUpdate" : "OnDelete";

            kube::Pod& pod = pods.emplace_back();
            pod.meta.name = name + "-0";
            pod.meta.owners = {{"StatefulSet", name, true}};
            state.pods.push_back(&pod);

            NodeState& node = state.add_node(fleet::host_node({name, 6379}, fleet::NodeKind::redis));
            node.pod = pod.meta.name;
            node.outdated = true;
        }
        rules::add_outdated_pods(state, sets);
        REQUIRE(state.findings.size() == 1);
        CHECK(state.findings.front().hint.contains("rollout status statefulset"));
        CHECK(state.findings.front().hint.contains(rolling));
    }
}
