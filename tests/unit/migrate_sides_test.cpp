#include "fleet/finder.h"
#include "migrate/sides.h"
#include "model/addresses.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;
using migrate::Stage;

namespace {

struct Placed {
    uint16_t port;
    std::string follows;  // the name of a node; empty: a master
};

InstanceState facts_of(const std::vector<Placed>& nodes) {
    InstanceState state;
    for (const Placed& one : nodes) {
        NodeState& node = state.add_node(fleet::host_node({"db", one.port}, fleet::NodeKind::redis));
        node.master_node = one.follows;
        node.view = redis::NodeView{};
    }
    return state;
}

// "source target stage", or the reason of the error.
std::string sides(const std::vector<Placed>& nodes, uint16_t source, uint16_t target) {
    const auto found =
        migrate::sides_of(facts_of(nodes), {net::HostPort{"db", source}, net::HostPort{"db", target}, {}});
    if (!found) return found.error().reason;
    return found->source + " " + found->target + " " + std::string(stage_name(found->stage));
}

}  // namespace

TEST_CASE("Who follows whom tells how far a migration has come") {
    const std::vector<Placed> apart{{1, ""}, {2, "db:1"}, {3, ""}, {4, "db:3"}};
    CHECK(sides(apart, 1, 3) == "db:1 db:3 apart");
    CHECK(sides(apart, 2, 4) == "db:1 db:3 apart");
    const std::vector<Placed> follows{{1, ""}, {2, "db:1"}, {3, "db:1"}, {4, "db:3"}};
    CHECK(sides(follows, 1, 3) == "db:1 db:3 follows");
    CHECK(sides(follows, 1, 4) == "db:1 db:3 follows");
    const std::vector<Placed> moved{{1, "db:3"}, {2, "db:1"}, {3, ""}, {4, "db:3"}};
    CHECK(sides(moved, 1, 3) == "db:1 db:3 moved");
    CHECK(sides(moved, 2, 3) == "db:1 db:3 moved");
}

TEST_CASE("Of two replicas nobody knows whose master is the old one") {
    CHECK(sides({{1, ""}, {2, "db:1"}, {3, "db:1"}}, 2, 3) == "BOTH_REPLICAS");
    CHECK(sides({{1, ""}, {2, "db:1"}}, 1, 1) == "SAME_SERVER");
}

namespace {

// The second half of the nodes is the new system.
InstanceState in_kubernetes(std::vector<Placed> nodes) {
    InstanceState state = facts_of(nodes);
    for (size_t i = nodes.size() / 2; i < nodes.size(); i++) state.nodes[i].of_other_system = true;
    for (size_t i = 0; i < nodes.size(); i++)
        state.nodes[i].view->role = nodes[i].follows.empty() ? redis::Role::master : redis::Role::replica;
    return state;
}

std::string sides_in_kubernetes(std::vector<Placed> nodes) {
    const auto found = migrate::sides_of(in_kubernetes(std::move(nodes)), {{}, {}, {"--to-instance", "valkey"}});
    if (!found) return found.error().reason;
    return found->source + " " + found->target + " " + std::string(stage_name(found->stage));
}

}  // namespace

TEST_CASE("In Kubernetes each system's own nodes tell which one is its top") {
    CHECK(sides_in_kubernetes({{1, "db:2"}, {2, ""}, {3, "db:4"}, {4, ""}}) == "db:2 db:4 apart");
    CHECK(sides_in_kubernetes({{1, "db:2"}, {2, ""}, {3, "db:4"}, {4, "db:2"}}) == "db:2 db:4 follows");
    CHECK(sides_in_kubernetes({{1, "db:2"}, {2, "db:4"}, {3, "db:4"}, {4, ""}}) == "db:2 db:4 moved");
    // A master that came back alone: nobody can say which of the two has the data.
    CHECK(sides_in_kubernetes({{1, ""}, {2, ""}, {3, ""}, {4, "db:3"}}) == "SPLIT_BRAIN");
}

TEST_CASE("The stage is unknown while a node that could be an instance's root does not answer") {
    const auto sides_without = [](size_t silent, InstanceState state, const migrate::Places& places = {}) {
        state.nodes[silent].view = fail(Error{ErrorCode::timeout, "no answer", "", "", "NO_ANSWER"});
        const auto found = migrate::sides_of(state, places);
        return found ? found->source + " " + found->target : found.error().reason;
    };
    const InstanceState moved = in_kubernetes({{1, "db:3"}, {2, "db:1"}, {3, ""}, {4, "db:3"}});
    CHECK(sides_without(0, moved) == "NO_ANSWER");
    CHECK(sides_without(1, moved) == "db:1 db:3");
    CHECK(sides_without(2, moved) == "NO_ANSWER");
    CHECK(sides_without(3, moved) == "db:1 db:3");
    CHECK(sides_without(2, moved, {net::HostPort{"db", 1}, net::HostPort{"db", 4}, {}}) == "NO_ANSWER");

    InstanceState through_service = moved;
    through_service.nodes[3].master_node.clear();
    CHECK(sides_without(2, through_service) == "NO_ANSWER");

    // The old instance has failed over, so the migration can be cancelled without its first master.
    CHECK(sides_without(0, in_kubernetes({{1, ""}, {2, ""}, {3, "db:1"}, {4, "db:3"}})) == "db:2 db:3");
}

TEST_CASE("The lines to paste name both systems") {
    CHECK(migrate::Sides{"db:1", "db:3", Stage::apart, true, {}}.line("start").text() ==
          "redisctl migrate start --host db:1 --to-host db:3");
    CHECK(
        migrate::Sides{"redis-0", "new/redis-0", Stage::apart, false, {"--to-namespace", "new"}}.line("start").text() ==
        "redisctl migrate start --to-namespace new");
}

TEST_CASE("An address that two clusters have means the node of the speaker's own") {
    InstanceState state = facts_of({{1, ""}, {1, ""}, {2, ""}});
    state.other_system = "new";
    std::vector<NodeState>& nodes = state.nodes;
    nodes[1].of_other_system = true;
    const model::AddressBook book(state);
    CHECK(book.find("db", 1, nodes[2]) == 0);
    CHECK(book.find("db", 1, nodes[1]) == 1);
    CHECK(book.find("db", 2, nodes[1]) == 2);
}
