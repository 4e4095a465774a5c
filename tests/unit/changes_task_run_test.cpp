#include "runner/task_run.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;
using changes::Outcome;

namespace {

using Lines = std::vector<std::string>;

// Records what the tasks, the lock and the observer are asked to do.
struct TaskFixture final : changes::ChangeObserver, changes::Lock {
    Result<void> check() override {
        log.emplace_back("check");
        return is_lost ? fail(changes::lock_lost("shop", "")) : Result<void>{};
    }
    void note(const std::string&) override {}
    Result<void> may_continue(const changes::StepQuestion& question) override {
        const bool is_declined = !question.steps.empty() && question.steps.front().id == declined;
        return is_declined ? fail(ErrorCode::refused, "declined") : Result<void>{};
    }

    changes::Task task(const std::string& id, changes::Task::Kind kind = changes::Task::Kind::changes,
                       bool fails = false) {
        return {
            .id = id, .why = "", .kind = kind, .run = [this, id, kind, fails](changes::TaskRun& run) -> Result<void> {
                log.push_back(id);
                if (fails) return fail(ErrorCode::server, id + " failed");
                if (kind == changes::Task::Kind::changes) run.mark_changed();
                return {};
            }};
    }
    changes::Task reversible(const std::string& id, bool undo_fails = false) {
        changes::Task made = task(id);
        made.undo = [this, id, undo_fails] {
            log.push_back("undo " + id);
            return undo_fails ? fail(ErrorCode::timeout, "silent") : Result<void>{};
        };
        return made;
    }
    changes::Report run(const std::vector<changes::Task>& tasks) {
        return changes::TaskRun(loop, *this, nullptr, *this, "0123456789ab").run_all(tasks);
    }

    net::Loop loop;
    Lines log;
    std::string declined;
    bool is_lost = false;
};

}  // namespace

TEST_CASE("The lock is checked before each task that changes something") {
    TaskFixture fixture;
    const changes::Report report =
        fixture.run({fixture.task("a"), fixture.task("b", changes::Task::Kind::reads), fixture.task("c")});
    CHECK(fixture.log == Lines{"check", "a", "b", "check", "c"});
    CHECK(report.outcome == Outcome::done);
    CHECK(report.steps.size() == 3);
}

TEST_CASE("No task changes anything after the lock was lost") {
    TaskFixture fixture;
    fixture.is_lost = true;
    const changes::Report report =
        fixture.run({fixture.task("save", changes::Task::Kind::reads), fixture.task("flush")});
    CHECK(fixture.log == Lines{"save", "check"});
    CHECK(report.outcome == Outcome::refused);
    CHECK(report.errors.front().reason == "LOCK_LOST");
}

TEST_CASE("After a failure only the finishing tasks run") {
    TaskFixture fixture;
    const changes::Report report =
        fixture.run({fixture.task("a"), fixture.task("b", changes::Task::Kind::reads, true), fixture.task("c"),
                     fixture.task("clean", changes::Task::Kind::finishes)});
    CHECK(fixture.log == Lines{"check", "a", "b", "clean"});
    CHECK(report.outcome == Outcome::incomplete);
}

TEST_CASE("A change that is declined at its first task runs nothing") {
    TaskFixture fixture;
    fixture.declined = "a";
    CHECK(fixture.run({fixture.task("a"), fixture.task("clean", changes::Task::Kind::finishes)}).outcome ==
          Outcome::refused);
    CHECK(fixture.log.empty());
}

TEST_CASE("Tasks are rolled back in reverse order, if each can be") {
    TaskFixture fixture;
    fixture.declined = "c";
    SUBCASE("all can") {
        CHECK(fixture.run({fixture.reversible("a"), fixture.reversible("b"), fixture.task("c")}).outcome ==
              Outcome::rolled_back);
        CHECK(fixture.log == Lines{"check", "a", "check", "b", "undo b", "undo a"});
    }
    SUBCASE("one cannot") {
        CHECK(fixture.run({fixture.reversible("a"), fixture.task("b"), fixture.task("c")}).outcome ==
              Outcome::incomplete);
        CHECK(fixture.log.back() == "b");
    }
    SUBCASE("an undo fails") {
        CHECK(fixture.run({fixture.reversible("a"), fixture.reversible("b", true), fixture.task("c")}).outcome ==
              Outcome::incomplete);
        CHECK(fixture.log.back() == "undo a");
    }
}

TEST_CASE("An error that a task only adds lets the others run") {
    TaskFixture fixture;
    changes::Task first = fixture.task("a");
    first.run = [](changes::TaskRun& run) {
        run.mark_changed();
        run.add_error({ErrorCode::server, "some keys were rejected", "", "", ""});
        return Result<void>{};
    };
    CHECK(fixture.run({first, fixture.task("b")}).outcome == Outcome::incomplete);
    CHECK(fixture.log.back() == "b");
}

TEST_CASE("A wait ends when nothing is missing, or says what is") {
    TaskFixture fixture;
    changes::TaskRun run(fixture.loop, fixture, nullptr, fixture, "0123456789ab");
    int calls = 0;
    CHECK(run.wait_until("not in sync", Millis(60'000), [&] { return ++calls < 2 ? "redis-1 lags" : ""; }));
    const Result<void> late = run.wait_until("not in sync", Millis(0), [] { return "redis-1 lags"; });
    REQUIRE_FALSE(late);
    CHECK(late.error().cause == "redis-1 lags");
}
