#include "changes/plan/outline.h"
#include "changes/plan/steps.h"
#include "report/outline_view.h"
#include "runner/step_questions.h"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <set>
#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::changes;

namespace {

Plan outlined_switch() {
    Plan plan;
    plan.engine = "failover-command";
    plan.from = "redis-0";
    plan.to = "redis-1";
    plan.addresses["redis-1"] = {"10.0.0.2:6379"};
    add_enable_setting(plan, "tls", "Enable TLS.", "redis-0", "tls-replication");
    add_step(plan, "probe", "Probe.", "", WriteProbe{"redis-0", "key"});
    add_step(plan, "route-redis", "Route.", "", PatchSelector{"redis", {}, {{"app", "redis"}}}).reroutes = true;
    add_endpoints(plan, "redis", "redis-1", 0);
    add_step(plan, "hand-over", "Hand over.", "", HandOver{"redis-0", "redis-1", "10.0.0.2", 6379, 3'000, ""}).commits =
        true;
    add_step(plan, "demote", "Demote.", "", send_to("redis-2", {replicaof("redis-1.headless", 6379)}));
    add_step(plan, "repoint", "Repoint.", "", send_to("redis-0", {replicaof("10.0.0.2", 6379)}));
    add_step(plan, "persist", "Persist.", "", send_to("redis-1", {{"CONFIG", "REWRITE"}}));
    return plan;
}

// "step: the steps of its question", for each step that has one.
std::string questions_in(auto questions, const auto& steps) {
    std::string text;
    for (const auto& step : steps) {
        const StepQuestion question = questions.before(step);
        if (question.steps.empty()) continue;
        text += step.id + ":";
        for (const StepQuestion::Item& item : question.steps) text += " " + item.id;
        text += "\n";
    }
    return text;
}

}  // namespace

TEST_CASE("An outline names the nodes, and is the same for a stored plan") {
    const std::string expected =
        "  1. Configure     redis-0> CONFIG SET tls-replication yes\n"
        "  2. Move clients  Service redis -> redis-1\n"
        "                   first, because a Service takes up to a second to move\n"
        "  3. Promote       redis-0> FAILOVER TO redis-1 (lossless REPLICAOF NO ONE)\n"
        "  4. Repoint       redis-0, redis-2> REPLICAOF redis-1\n"
        "  5. Save roles    redis-1> CONFIG REWRITE\n";
    CHECK(outline_text(outline_of(outlined_switch()), {}) == expected);
    CHECK(outline_text(outline_of(plan_from_json(to_json(outlined_switch())).value()), {}) == expected);
}

TEST_CASE("An outline keeps an address that belongs to no known node") {
    Plan plan = outlined_switch();
    plan.addresses.clear();
    CHECK(outline_of(plan).at(3).text == "FAILOVER TO 10.0.0.2 6379");
}

TEST_CASE("The steps that stop writes share one question, which precedes their probe") {
    const Plan plan = outlined_switch();
    CHECK(questions_in(PlanQuestions(plan, {}), plan.steps) ==
          "tls: tls\nprobe: route-redis hand-over demote repoint\n");
}

TEST_CASE("There is only one question if writes fail already") {
    Plan plan = outlined_switch();
    const std::string all = "tls: tls route-redis hand-over demote repoint\n";
    CHECK(questions_in(PlanQuestions(plan, {"route-redis"}), plan.steps) == all);
    plan.mode = Mode::emergency;
    CHECK(questions_in(PlanQuestions(plan, {}), plan.steps) == all);
}

TEST_CASE("A plan of bookkeeping alone still asks before its first change") {
    Plan plan;
    add_step(plan, "wait", "Wait.", "", Wait{});
    add_drift(plan, "a", "");
    add_drift(plan, "b", "");
    CHECK(questions_in(PlanQuestions(plan, {}), plan.steps) == "annotate-a: annotate-a\n");
}

TEST_CASE("Routine tasks get no question, and the first question precedes all tasks") {
    const std::vector<Task> tasks{{.id = "save", .why = "", .prompt = Task::Prompt::never},
                                  {.id = "hold", .why = ""},
                                  {.id = "switch", .why = "", .prompt = Task::Prompt::by_part},
                                  {.id = "wait", .why = "", .kind = Task::Kind::reads},
                                  {.id = "replace", .why = ""},
                                  {.id = "verify", .why = "", .kind = Task::Kind::reads}};
    CHECK(questions_in(TaskQuestions(tasks), tasks) == "save: hold\nreplace: replace\n");
}
