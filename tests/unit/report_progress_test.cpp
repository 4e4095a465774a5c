#include "changes/plan/steps.h"
#include "report/progress_view.h"

#include <doctest/doctest.h>

#include <string>

using namespace redisctl;

namespace {

struct RunningSwitch {
    RunningSwitch() {
        plan.engine = "fenced";
        plan.to = "redis-1";
        changes::add_step(plan, "route", "Route.", "", changes::AwaitEndpoints{"redis", "redis-1"});
        changes::add_step(plan, "promote", "Promote.", "", changes::Promote{"redis-1", ""});
        changes::add_step(plan, "link", "Link.", "", changes::Wait{}).after = {changes::Follows{"redis-0", "redis-1"}};
        view.expect({plan});
    }

    std::string report(const std::string& id, changes::StepStatus status, const std::string& what = "") {
        std::string text;
        for (const output::Cell& line : view.lines_for("operation", {id, "", status, {}, {}}, what))
            text += line.text + "\n";
        return text;
    }

    changes::Plan plan;
    ProgressView view;
};

}  // namespace

TEST_CASE_FIXTURE(RunningSwitch, "Routes are reported only after the promotion") {
    using enum changes::StepStatus;
    CHECK(report("route", done).empty());
    CHECK(report("promote", done) == "✓ Promoted redis-1\n✓ Service redis points to redis-1\n");
    CHECK(report("link", already) == "✓ redis-0 replicates from redis-1\n");
    CHECK(view.position_of("promote") == "Step 2 of 3");
}

TEST_CASE_FIXTURE(RunningSwitch, "After a failed step, no milestone of the original plan is claimed") {
    using enum changes::StepStatus;
    CHECK(report("route", done).empty());
    CHECK(report("promote", failed) == "✗ Failed: Promote.\n");
    CHECK(report("promote", already).empty());
    CHECK(report("link", started, "link (up to 5 s): Link to redis-2.").empty());
    CHECK(report("link", done) == "✓ Link to redis-2.\n");
    CHECK(report("route", undone) == "- Undone: Route.\n");
}

TEST_CASE_FIXTURE(RunningSwitch, "A step that a signal has cut short has not failed") {
    const Error signal{ErrorCode::interrupted, "stopped during route", {}, {}, {}};
    const auto lines = view.lines_for("operation", {"route", "", changes::StepStatus::failed, {}, signal}, "");
    CHECK(lines.at(0).text == "- Interrupted: Route.");
}
