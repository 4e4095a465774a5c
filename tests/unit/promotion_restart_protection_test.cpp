#include "base/file_patch.h"
#include "changes/plan/steps.h"
#include "kube/config_map.h"
#include "model/isolation.h"
#include "promotion/restart_protection.h"
#include "promotion/switch_input.h"
#include "rules/initial_master.h"
#include "runner/home_drift.h"
#include "tests/support/world.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::changes;
using namespace redisctl::testing;

namespace {

using StepIds = std::vector<std::string>;

void mount_chart_files(kube::Pod& pod, kube::Container& container, const std::string& path) {
    container.mounts.push_back({"files", path, ""});
    kube::Volume& volume = pod.volumes.emplace_back();
    volume.name = volume.config_map = "files";
}

World stock_sb_chart() {
    fleet::Listed listed = sb_replica();
    for (kube::Pod& pod : listed.pods) mount_chart_files(pod, pod.init_containers[0], "/config");
    World world(std::move(listed));
    world.instance().scripts["files"] = kube::ConfigMapTexts{{"redis.conf", "save 60 1\n"}};
    return world;
}

World stock_bitnami_chart() {
    fleet::Listed listed = bitnami_replication(2);
    for (kube::Pod& pod : listed.pods) mount_chart_files(pod, pod.containers[0], "/opt/bitnami/scripts/start-scripts");
    World world(std::move(listed));
    world.instance().scripts["files"] = kube::ConfigMapTexts{{"start-master.sh", "exec redis-server \"$@\"\n"}};
    return world;
}

InstanceState observed_for_change(World& world) {
    InstanceState state = world.look();
    state.kubernetes.emplace();
    kube::StatefulSet& set = state.stateful_sets.emplace_back();
    set.meta.name = "redis-master";
    set.update_strategy = "RollingUpdate";
    return state;
}

void deny_access(InstanceState& state, const char* verb, const kube::Resource& resource, const std::string& name) {
    kube::Review& review = state.kubernetes->script_reviews.emplace_back();
    review.access = kube::access_to(verb, resource, state.ns, name);
    review.permission = kube::Permission::denied;
}

// A switch in which the old master follows the new one, unless it has failed.
Plan protected_switch(const InstanceState& state, const std::string& from, const std::string& to, Mode mode,
                      const failover::ProtectionOptions& options = {}) {
    Plan plan = failover::begin_plan(state, "failover", to);
    plan.from = from;
    plan.mode = mode;
    plan.engine = "fenced";
    add_step(plan, "promote", "", to, Promote{to, ""}).commits = true;
    if (mode == Mode::planned) add_step(plan, "old-follows", "", from, Wait{}).after = {Follows{from, to}};
    failover::add_restart_protection(state, options, plan);
    return plan;
}

StepIds step_ids_of(const Plan& plan) {
    StepIds ids;
    for (const Step& step : plan.steps) ids.push_back(step.id);
    return ids;
}

std::string redirect_line_of(const Plan& plan) {
    const auto step = std::ranges::find(plan.steps, "redirect-initial-master-files", &Step::id);
    REQUIRE(step != plan.steps.end());
    return std::get<PatchScripts>(step->action).line;
}

}  // namespace

TEST_CASE("A planned failover on sb-helm-charts redirects the old master, and replaces its pod last") {
    World world = stock_sb_chart();
    const InstanceState state = observed_for_change(world);
    const Plan plan = protected_switch(state, "redis-0", "redis-1", Mode::planned);
    CHECK(step_ids_of(plan) == StepIds{"promote", "redirect-initial-master-files", "old-follows",
                                       "replace-initial-master", "await-initial-master"});
    CHECK(redirect_line_of(plan).starts_with("replicaof " + state.node("redis-1")->dns_name + " 6379\n"));
    CHECK(plan.checks.at(0).is_ok());
}

TEST_CASE("A failover that ends before the replacement does not count as protected") {
    World world = stock_sb_chart();
    const Plan plan = protected_switch(observed_for_change(world), "redis-0", "redis-1", Mode::planned);
    Report report;
    for (const Step& step : plan.steps) report.steps.push_back({step.id, step.node, StepStatus::done, {}, {}});
    CHECK(has_protected_master(plan, report));
    report.steps.resize(replacement_index(plan));
    CHECK_FALSE(has_protected_master(plan, report));
}

TEST_CASE("An old master that must not be replaced is isolated") {
    World world = stock_sb_chart();
    InstanceState state = observed_for_change(world);
    failover::ProtectionOptions options;
    SUBCASE("without the permission") {
        deny_access(state, "delete", kube::resource::pods, "redis-0");
    }
    SUBCASE("with a pending template") {
        state.nodes[0].outdated = true;
    }
    SUBCASE("if it cannot save") {
        state.nodes[0].view->save_failed = true;
    }
    SUBCASE("in a drain") {
        options.may_replace_pod = false;
    }
    const Plan plan = protected_switch(state, "redis-0", "redis-1", Mode::planned, options);
    CHECK(step_ids_of(plan) ==
          StepIds{"promote", "isolate-initial-master", "redirect-initial-master-files", "old-follows"});
    CHECK(std::get<SetIsolation>(plan.steps[1].action).pods == std::vector<std::string>{"redis-1", "redis-2"});
    CHECK(plan.checks.at(0).is_ok());
}

TEST_CASE("After an emergency failover the old master starts detached, and nothing depends on those steps") {
    World world = stock_sb_chart();
    world.silence("redis-0");
    const Plan plan = protected_switch(observed_for_change(world), "redis-0", "redis-1", Mode::emergency);
    CHECK(step_ids_of(plan) == StepIds{"promote", "isolate-initial-master", "redirect-initial-master-files"});
    CHECK(redirect_line_of(plan).contains(redis::parking_host));
    for (const Step& step : plan.steps) CHECK(step.best_effort == is_protection_step(step));
}

TEST_CASE("Bitnami's initial master is redirected and held back") {
    World world = stock_bitnami_chart();
    InstanceState state = observed_for_change(world);
    CHECK(step_ids_of(protected_switch(state, "redis-master-0", "redis-replicas-0", Mode::planned)) ==
          StepIds{"promote", "redirect-initial-master-files", "hold-initial-master", "old-follows"});

    deny_access(state, "patch", kube::resource::stateful_sets, "redis-master");
    const Plan plan = protected_switch(state, "redis-master-0", "redis-replicas-0", Mode::planned);
    CHECK(plan.checks.at(0).verdict == Verdict::warn);
    CHECK(plan.checks.at(0).hint.contains("statefulsets"));
}

TEST_CASE("The way home lifts the partition before the promotion, and removes the line after it") {
    World world = stock_bitnami_chart();
    std::string& script = world.instance().scripts.at("files")->at("start-master.sh");
    script = with_added_line("start-master.sh", script, "true");
    world.promote("redis-replicas-0");
    for (const char* replica : {"redis-master-0", "redis-replicas-1"}) world.follow(replica, "redis-replicas-0");
    InstanceState state = observed_for_change(world);
    state.stateful_sets[0].partition = 1;
    state.stateful_sets[0].meta.annotations[rules::held_back_annotation] = "true";
    CHECK(rules::is_failover_protected(state));
    CHECK(step_ids_of(protected_switch(state, "redis-replicas-0", "redis-master-0", Mode::planned)) ==
          StepIds{"release-initial-master", "promote", "restore-initial-master-files", "old-follows"});
    CHECK_FALSE(failover::plan_held_back_update(state, "return-home", "redis-master-0"));

    state.nodes[*state.index_of("redis-master-0")].outdated = true;
    const auto update = failover::plan_held_back_update(state, "return-home", "redis-master-0");
    REQUIRE(update);
    CHECK(step_ids_of(*update) ==
          StepIds{"redirect-initial-master-files", "release-initial-master", "await-initial-master"});
}

TEST_CASE("The check restart warns of a host without a configuration file, unless nothing is persisted") {
    World world({{"db1", 6379}, {"db2", 6379}});
    const auto verdicts = [&](const char* save_points) {
        InstanceState state = world.look();
        for (NodeState& node : state.nodes)
            node.settings = redis::InfoFields{{"appendonly", "no"}, {"save", save_points}};
        std::vector<Verdict> found;
        for (const Check& check : protected_switch(state, "db1:6379", "db2:6379", Mode::planned).checks)
            found.push_back(check.verdict);
        return found;
    };
    CHECK(verdicts("60 1") == std::vector{Verdict::warn});
    CHECK(verdicts("").empty());
    for (const char* node : {"db1:6379", "db2:6379"}) world.view(node).config_file = "/etc/redis.conf";
    CHECK(verdicts("60 1") == std::vector{Verdict::ok});
}
