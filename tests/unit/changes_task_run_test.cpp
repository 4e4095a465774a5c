#include "changes/runner/task_run.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;
using changes::Outcome;

namespace {

using Lines = std::vector<std::string>;

// Records what the tasks, the lock and the observer are asked to do.
struct Bench final : changes::ChangeObserver, changes::Lock {
    Result<void> check() override {
        log.emplace_back("check");
        return is_lost ? fail(changes::lock_lost("shop", "")) : Result<void>{};
    }
    void note(const std::string&) override {}
    Result<void> may_go_on(const std::string& step) override {
        return !declined.empty() && step.starts_with(declined) ? fail(ErrorCode::refused, "declined") : Result<void>{};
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
    Bench bench;
    const changes::Report report =
        bench.run({bench.task("a"), bench.task("b", changes::Task::Kind::reads), bench.task("c")});
    CHECK(bench.log == Lines{"check", "a", "b", "check", "c"});
    CHECK(report.outcome == Outcome::done);
    CHECK(report.steps.size() == 3);
}

TEST_CASE("No task changes anything after the lock was lost") {
    Bench bench;
    bench.is_lost = true;
    const changes::Report report = bench.run({bench.task("save", changes::Task::Kind::reads), bench.task("flush")});
    CHECK(bench.log == Lines{"save", "check"});
    CHECK(report.outcome == Outcome::refused);
    CHECK(report.errors.front().reason == "LOCK_LOST");
}

TEST_CASE("After a failure only the finishing tasks run") {
    Bench bench;
    const changes::Report report = bench.run({bench.task("a"), bench.task("b", changes::Task::Kind::reads, true),
                                              bench.task("c"), bench.task("clean", changes::Task::Kind::finishes)});
    CHECK(bench.log == Lines{"check", "a", "b", "clean"});
    CHECK(report.outcome == Outcome::incomplete);
}

TEST_CASE("A change that is declined at its first task runs nothing") {
    Bench bench;
    bench.declined = "a";
    CHECK(bench.run({bench.task("a"), bench.task("clean", changes::Task::Kind::finishes)}).outcome == Outcome::refused);
    CHECK(bench.log.empty());
}

TEST_CASE("Tasks are rolled back in reverse order, if each can be") {
    Bench bench;
    bench.declined = "c";
    SUBCASE("all can") {
        CHECK(bench.run({bench.reversible("a"), bench.reversible("b"), bench.task("c")}).outcome ==
              Outcome::rolled_back);
        CHECK(bench.log == Lines{"check", "a", "check", "b", "undo b", "undo a"});
    }
    SUBCASE("one cannot") {
        CHECK(bench.run({bench.reversible("a"), bench.task("b"), bench.task("c")}).outcome == Outcome::incomplete);
        CHECK(bench.log.back() == "b");
    }
    SUBCASE("an undo fails") {
        CHECK(bench.run({bench.reversible("a"), bench.reversible("b", true), bench.task("c")}).outcome ==
              Outcome::incomplete);
        CHECK(bench.log.back() == "undo a");
    }
}

TEST_CASE("An error that a task only adds lets the others run") {
    Bench bench;
    changes::Task first = bench.task("a");
    first.run = [](changes::TaskRun& run) {
        run.mark_changed();
        run.add_error({ErrorCode::server, "some keys were rejected", "", "", ""});
        return Result<void>{};
    };
    CHECK(bench.run({first, bench.task("b")}).outcome == Outcome::incomplete);
    CHECK(bench.log.back() == "b");
}

TEST_CASE("A wait ends when nothing is missing, or says what is") {
    Bench bench;
    changes::TaskRun run(bench.loop, bench, nullptr, bench, "0123456789ab");
    int calls = 0;
    CHECK(run.wait_until("not in sync", Millis(60'000), [&] { return ++calls < 2 ? "redis-1 lags" : ""; }));
    const Result<void> late = run.wait_until("not in sync", Millis(0), [] { return "redis-1 lags"; });
    REQUIRE_FALSE(late);
    CHECK(late.error().cause == "redis-1 lags");
}
