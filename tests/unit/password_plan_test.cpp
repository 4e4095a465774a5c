#include "healthy_facts.h"
#include "password/plan.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

using namespace redisctl;
using namespace redisctl::password;
using namespace redisctl::testing;

namespace {

PasswordFacts with_passwords(const FactsWorld& world, size_t count) {
    PasswordFacts state{world.facts, {}, {}, {}, {}, {}};
    state.nodes.resize(world.facts.nodes.size(), {count, "", false, true, {}});
    return state;
}

}  // namespace

TEST_CASE("A rotation needs every node, each with one password") {
    FactsWorld world;
    CHECK(std::ranges::none_of(rotate_checks(with_passwords(world, 1), {}), refuses));
    CHECK(verdict(rotate_checks(with_passwords(world, 2), {}), "one-password").starts_with("block: two"));
    world.silence("redis-2");
    CHECK(verdict(rotate_checks(with_passwords(world, 1), {}), "nodes-answer") == "block: silent: redis-2");
}

TEST_CASE("The old password is removed only when the replicas log in with the new one") {
    const FactsWorld world;
    PasswordFacts state = with_passwords(world, 2);
    CHECK(verdict(*finish_checks(state, {}), "new-password") == "ok: yes");
    state.nodes[1].master_auth_is_own = false;
    CHECK(verdict(*finish_checks(state, {}), "new-password") == "block: masterauth is another one: redis-1");
}

TEST_CASE("A new password is stored before any server gets it, and a rotation can be undone") {
    const FactsWorld world;
    const Plan plan = plan_rotate(with_passwords(world, 1), {"/new-password", false, false});
    CHECK(plan.steps.front().id == "keep-password");
    CHECK(std::ranges::any_of(plan.steps, [](const Step& step) { return !step.undo.empty(); }));
    CHECK(commit_step(plan_finish(with_passwords(world, 2))) != nullptr);
}

TEST_CASE("--sentinels adds no step to an instance without Sentinels") {
    const PasswordFacts state = with_passwords(FactsWorld(), 1);
    CHECK(plan_rotate(state, {"/new-password", false, true}).steps.size() ==
          plan_rotate(state, {"/new-password", false, false}).steps.size());
}

TEST_CASE("A sync is refused if only nodes with another password answer") {
    FactsWorld world;
    world.silence("redis-1");
    world.silence("redis-2");
    PasswordFacts state = with_passwords(world, 1);
    state.nodes[0].differs = true;
    CHECK(plan_password_sync(state).command == "password sync");
    CHECK(verdict(common_checks(state), "nodes-answer").starts_with("block: silent"));
}
