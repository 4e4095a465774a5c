#include "base/sha256.h"
#include "healthy_instance.h"
#include "password/plan.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::password;
using namespace redisctl::testing;

namespace {

// Every node accepts these passwords; replicas and redisctl log in with the last one.
PasswordFacts with_passwords(const HealthyInstance& world, const std::vector<std::string>& passwords) {
    redis::UserPasswords user{true, {}};
    for (const std::string& one : passwords) user.hashes.push_back(sha256_of(one));
    PasswordFacts input{world.state};
    for (const std::string& name : world.state.names())
        input.nodes.push_back({{name, user, true, Secret(passwords.back()), Secret(passwords.back())}});
    return input;
}

FinishRequest keeping(const std::string& password) {
    return {{.node = "redis-0"}, Secret(password), Millis(5'000)};
}

std::vector<std::string> step_ids(const Plan& plan) {
    std::vector<std::string> ids;
    ids.reserve(plan.steps.size());
    for (const Step& step : plan.steps) ids.push_back(step.id);
    return ids;
}

}  // namespace

TEST_CASE("A rotation needs every node, each with one password") {
    HealthyInstance world;
    CHECK(std::ranges::none_of(rotate_checks(with_passwords(world, {"old"}), {}), refuses));
    CHECK(verdict(rotate_checks(with_passwords(world, {"old", "new"}), {}), "one-password").starts_with("block: two"));
    world.silence("redis-2");
    CHECK(verdict(rotate_checks(with_passwords(world, {"old"}), {}), "nodes-answer") == "block: no response: redis-2");
}

TEST_CASE("A rotation needs the user on every node, enabled") {
    PasswordFacts input = with_passwords(HealthyInstance(), {"old"});
    input.nodes[1].user = fail(ErrorCode::not_found, "there is no such user");
    CHECK(verdict(rotate_checks(input, {}), "user") == "block: default is missing on redis-1");
    input.nodes[2].user->enabled = false;
    CHECK(verdict(rotate_checks(input, {}), "user") == "block: default is disabled on redis-2");
}

TEST_CASE("Only the newest password is kept, and only if the user's replicas log in with it") {
    PasswordFacts input = with_passwords(HealthyInstance(), {"old", "new"});
    CHECK(verdict(*finish_checks(input, keeping("new")), "new-password") == "ok: yes");
    CHECK(verdict(*finish_checks(input, keeping("old")), "new-password")
              .starts_with("block: the password to keep is not the newest one"));
    input.nodes[1].sends = Secret("other");
    CHECK(verdict(*finish_checks(input, keeping("new")), "new-password") ==
          "block: these nodes log in with a different password: redis-1");
    input.nodes[1].logs_in_as_user = false;
    CHECK(verdict(*finish_checks(input, keeping("new")), "new-password") == "ok: yes");
}

TEST_CASE("The old password is removed on trial from one replica, and then from the master") {
    const Plan plan = plan_finish(with_passwords(HealthyInstance(), {"old", "new"}), keeping("new"));
    const std::vector<std::string> ids = step_ids(plan);
    CHECK(std::vector(ids.begin(), ids.begin() + 5) == std::vector<std::string>{"one-password-redis-1", "trial",
                                                                                "one-password-redis-0", "trial-master",
                                                                                "one-password-redis-2"});
    CHECK_FALSE(plan.steps.front().undo.empty());
    CHECK(commit_step(plan)->id == "one-password-redis-2");
}

TEST_CASE("A new password is stored first, and a rotation can be undone if the old one is known") {
    PasswordFacts input = with_passwords(HealthyInstance(), {"old"});
    const Plan plan = plan_rotate(input, {"/new-password"});
    CHECK(plan.steps.front().id == "keep-password");
    CHECK(commit_step(plan) == nullptr);
    for (NodeLogins& node : input.nodes) node.ours.reset();
    CHECK(commit_step(plan_rotate(input, {"/new-password"}))->id == "second-password");
}

TEST_CASE("--sentinels adds no step to an instance without Sentinels") {
    const PasswordFacts input = with_passwords(HealthyInstance(), {"old"});
    CHECK(step_ids(plan_rotate(input, {"/new-password", false, true})) ==
          step_ids(plan_rotate(input, {"/new-password", false, false})));
}

TEST_CASE("--sentinels names a user that is disabled on a Sentinel") {
    PasswordFacts input = with_passwords(HealthyInstance(), {"old"});
    input.sentinels.push_back({{"sentinel-0", redis::UserPasswords{false, {}}}});
    const RotateRequest request{"/new-password", false, true};
    CHECK(verdict(rotate_checks(input, request), "sentinel-password") == "block: user default is disabled");
    input.sentinels.front().user->enabled = true;
    CHECK(verdict(rotate_checks(input, request), "sentinel-password") == "block: no password is set");
}

TEST_CASE("A sync is refused if only nodes with another password answer") {
    HealthyInstance world;
    world.silence("redis-1");
    world.silence("redis-2");
    PasswordFacts input = with_passwords(world, {"old"});
    input.nodes[0].differs = true;
    CHECK(plan_password_sync(input).command == "password sync");
    CHECK(verdict(password_sync_checks(input), "nodes-answer").starts_with("block: no response"));
}
