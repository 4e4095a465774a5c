#include "runner/new_findings.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

using namespace redisctl;

namespace {

InstanceState state(std::string master, std::vector<Finding> findings) {
    InstanceState state;
    state.masters.agreed = std::move(master);
    state.findings = std::move(findings);
    return state;
}

Finding finding(std::string code, std::string node, Severity severity = Severity::critical) {
    return {std::move(code), severity, "shop", std::move(node), "", ""};
}

}  // namespace

TEST_CASE("Only a critical finding that was not there before is new") {
    const InstanceState before = state("a", {finding("LINK", "b"), finding("LAG", "b", Severity::warning)});
    const auto count = [&](const Finding& one) {
        return changes::new_critical_findings(before, state("a", {one}), {}).size();
    };
    CHECK(count(finding("LINK", "b")) == 0);
    CHECK(count(finding("LINK", "c")) == 1);
    CHECK(count(finding("LAG", "b")) == 1);
    CHECK(count(finding("LAG", "c", Severity::warning)) == 0);
}

TEST_CASE("A finding is not new if it is intended, moved with the master, or is about a node that was silent") {
    InstanceState before = state("a", {finding("DISK", "a")});
    before.nodes.emplace_back().name = "c";
    const InstanceState after = state("b", {finding("DISK", "b"), finding("DRIFT", "b"), finding("DOWN", "c")});
    CHECK(changes::new_critical_findings(before, after, {"DRIFT"}).empty());
    CHECK(changes::new_critical_findings(before, after, {}).size() == 1);
}

TEST_CASE("A Sentinel that went silent is a new finding, except after a switch") {
    InstanceState after = state("a", {finding("DOWN", "s")});
    after.sentinels.emplace_back().name = "s";
    CHECK(changes::new_critical_findings(state("a", {}), after, {}).size() == 1);
    CHECK(changes::new_critical_findings(state("b", {}), after, {}).empty());
}

TEST_CASE("After a step of a migration only the system with the master is judged") {
    changes::Plan plan;
    plan.to = "new-0";
    plan.others = {"old-0", "old-1", "new-1"};
    plan.new_nodes = {"new-0", "new-1"};
    CHECK_FALSE(changes::is_intended(plan, finding("WRITES_REFUSED", "new-0")));
    CHECK_FALSE(changes::is_intended(plan, finding("REPLICA_LINK_DOWN", "new-1")));
    CHECK_FALSE(changes::is_intended(plan, finding("NO_MASTER", "")));
    CHECK(changes::is_intended(plan, finding("ORPHAN", "old-0")));
    CHECK(changes::is_intended(plan, finding("UNRELATED_MASTERS", "")));
    plan.new_nodes.clear();
    CHECK_FALSE(changes::is_intended(plan, finding("ORPHAN", "old-0")));
}

TEST_CASE("A lost quorum is new only if it could have been seen before") {
    const InstanceState after = state("b", {finding("SENTINEL_NO_QUORUM", "")});
    CHECK(changes::new_critical_findings(state("", {}), after, {}).empty());
    CHECK(changes::new_critical_findings(state("a", {}), after, {}).size() == 1);
}

TEST_CASE("A replica's link and data are blamed on a change only if it was connected before") {
    InstanceState before = state("a", {});
    NodeState& replica = before.nodes.emplace_back();
    replica.name = "b";
    replica.view = redis::NodeView();
    replica.view->role = redis::Role::replica;
    const InstanceState after = state("a", {finding("REPLICA_LINK_DOWN", "b"), finding("REPLICA_DATA_DIFFERS", "b")});
    replica.view->link_up = false;
    CHECK(changes::new_critical_findings(before, after, {}).empty());
    replica.view->link_up = true;
    CHECK(changes::new_critical_findings(before, after, {}).size() == 2);
}
