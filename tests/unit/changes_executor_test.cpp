#include "base/reasons.h"
#include "changes/executor/executor.h"
#include "changes/plan/steps.h"
#include "stub_instance_client.h"

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <nlohmann/json.hpp>
#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

using namespace redisctl;
using namespace redisctl::changes;

namespace {

using Lines = std::vector<std::string>;
using Selector = std::map<std::string, std::string>;

// Services with a one-word selector, patched as by the API server, with injectable faults.
class Services : public StubInstanceClient {
  public:
    std::map<std::string, std::string> now;
    std::map<std::string, Error> broken;  // by service: patching it fails, and nothing is done
    std::map<std::string, Error> silent;  // by service: the patch is applied, but its response is lost
    std::map<std::string, Error> unread;
    std::optional<Error> lock_lost;
    bool interrupted = false;
    Lines patched, probed_addresses;
    Deadline probe_deadline = Deadline::never();
    Answer direct = fail(ErrorCode::unreachable, "there is no Redis here"), through = direct;

    std::vector<Answer> ask(std::span<const Ask> asks, Deadline) override { return {asks.size(), direct}; }
    Result<void> pause(Millis) override {
        if (interrupted) return fail(ErrorCode::interrupted, "nobody waits any more");
        return {};
    }
    Result<void> check_lock() override {
        if (lock_lost) return fail(*lock_lost);
        return {};
    }
    Result<kube::Service> service(const std::string& name) override {
        if (unread.contains(name)) return fail(unread.at(name));
        kube::Service service;
        service.selector = {{"to", now[name]}};
        return service;
    }
    Result<void> patch(ObjectKind, const std::string& name, const std::vector<kube::PatchOp>& ops) override {
        if (broken.contains(name)) return fail(broken.at(name));
        const auto wanted = nlohmann::json::parse(ops.front().value), value = nlohmann::json::parse(ops.back().value);
        if (wanted["to"] != now[name]) return fail(ErrorCode::conflict, "somebody else changed " + name);
        now[name] = value["to"];
        patched.push_back(fmt::format("{}={}", name, now[name]));
        if (silent.contains(name)) return fail(silent.at(name));
        return {};
    }
    Answer ask_through(const net::HostPort& address, const Ask&, Deadline deadline) override {
        probe_deadline = deadline;
        probed_addresses.push_back(net::to_string(address));
        return through;
    }
    Result<void> delete_pod(const std::string&, const std::string&, kube::Grace) override { return {}; }
    Result<void> merge_patch(const MergePatch& patch) override {
        patched.push_back(fmt::format("{} {}/{} {}", patch.plural, patch.ns, patch.name, patch.json));
        return {};
    }
};

class Watcher final : public Observer {
  public:
    Lines events;
    std::string stop_before;

    void on(const Step& step, const StepReport& report) override {
        if (report.status != StepStatus::started)
            events.push_back(fmt::format("{} {}", step.id, status_name(report.status)));
    }
    bool may_continue(const Step& step) override { return step.id != stop_before; }
};

Step move(const std::string& service) {
    Step step;
    step.id = service;
    step.action = PatchSelector{service, Selector{{"to", "old"}}, Selector{{"to", "new"}}};
    step.before = {SelectorIs{service, {{"to", "old"}}}};
    step.after = step.already = {SelectorIs{service, {{"to", "new"}}}};
    step.undo = {PatchSelector{service, Selector{{"to", "new"}}, Selector{{"to", "old"}}}};
    step.undone = step.before;
    step.timeout_ms = 1;
    return step;
}

// a and b can be undone, c is the point of no return, d and e follow it.
struct Bench {
    Bench() {
        for (const char* name : {"a", "b", "c", "d", "e"}) {
            plan.steps.push_back(move(name));
            client.now[name] = "old";
        }
        at("c").commits = true;
        at("c").undo.clear();
        std::filesystem::create_directories(directory);
    }
    ~Bench() { std::filesystem::remove_all(directory); }

    Step& at(const std::string& id) {
        return *std::find_if(plan.steps.begin(), plan.steps.end(), [&](const Step& step) { return step.id == id; });
    }
    Journal journal() {
        const std::string home = directory;
        return *Journal::create([home](const char*) { return home; }, new_operation(), plan);
    }
    Report forward(const std::set<std::string>& begun = {}) {
        Journal journal = this->journal();
        return execute(client, journal, watcher, plan, begun);
    }
    Report backward(const std::set<std::string>& begun) {
        Journal journal = this->journal();
        return undo(client, journal, watcher, plan, begun);
    }
    std::string state() {
        std::string text;
        for (const auto& [name, to] : client.now) text += fmt::format("{}{}={}", text.empty() ? "" : " ", name, to);
        return text;
    }

    std::string directory =
        (std::filesystem::temp_directory_path() / ("redisctl-executor-" + new_operation())).string();
    Services client;
    Watcher watcher;
    Plan plan;
};

}  // namespace

// Reverts replica-priority after its first read. The awaited condition holds only after it was set twice.
class RevertingNode : public Services {
  public:
    int times = 0, reads = 0;
    std::string value = "100";

    std::vector<Answer> ask(std::span<const Ask> asks, Deadline) override {
        using Type = redis::Value::Type;
        std::vector<Answer> answers;
        for (const Ask& ask : asks) {
            std::vector<redis::Value> replies;
            for (const Words& words : ask.requests) {
                if (words.at(1) == "SET") {
                    value = words.at(3);
                    if (++times == 2) now["seen"] = "new";
                    replies.push_back({Type::status, "OK", 0, {}});
                } else {
                    replies.push_back({Type::array,
                                       "",
                                       0,
                                       {{Type::string, "replica-priority", 0, {}}, {Type::string, value, 0, {}}}});
                    if (++reads == 1) value = "100";
                }
            }
            answers.emplace_back(std::move(replies));
        }
        return answers;
    }
};

TEST_CASE("A setting that is reverted during a wait is set again") {
    RevertingNode client;
    client.now["seen"] = "old";
    Bench bench;
    bench.plan.steps.clear();
    Step set, seen;
    set.id = "prefer";
    set.action = Send{{{"redis-2", {{"CONFIG", "SET", "replica-priority", "0"}}}}};
    set.undo = {Send{{{"redis-2", {{"CONFIG", "SET", "replica-priority", "100"}}}}}};
    set.after = {SettingIs{"redis-2", "replica-priority", "0"}};
    set.undone = {SettingIs{"redis-2", "replica-priority", "100"}};
    seen.id = "preferred";
    seen.action = Wait{};
    seen.after = {SelectorIs{"seen", {{"to", "new"}}}};
    seen.timeout_ms = 3'000;
    bench.plan.steps = {set, seen};
    Journal journal = bench.journal();
    const Report report = execute(client, journal, bench.watcher, bench.plan, {});
    CHECK(report.outcome == Outcome::done);
    CHECK(client.times == 2);
    CHECK(client.value == "0");
    CHECK(bench.watcher.events == Lines{"prefer done", "preferred done"});
}

TEST_CASE("A wait that times out reports the unmet condition, because its last poll has time to finish") {
    struct Slow : RevertingNode {
        std::vector<Answer> ask(std::span<const Ask> asks, Deadline deadline) override {
            if (deadline.left() < Millis(10)) return {asks.size(), fail(ErrorCode::timeout, "no answer")};
            return RevertingNode::ask(asks, deadline);
        }
    } client;
    client.reads = 1;  // the setting is never reverted
    Bench bench;
    bench.plan.steps.clear();
    add_step(bench.plan, "prefer", "", "", send_to("redis-2", {config_set("replica-priority", "0")})).after = {
        SettingIs{"redis-2", "replica-priority", "0"}};
    Step& wait = add_step(bench.plan, "preferred", "", "", Wait{});
    wait.after = {SettingIs{"redis-2", "replica-priority", "7"}};
    wait.timeout_ms = 5;
    Journal journal = bench.journal();
    const Report report = execute(client, journal, bench.watcher, bench.plan, {});
    REQUIRE(report.errors.size() == 1);
    CHECK(report.errors.front().message == "redis-2 has replica-priority 0");
}

TEST_CASE("A stored leadOperator action runs as the merge patch that its dry run shows") {
    Bench bench;
    bench.plan = *plan_from_json(nlohmann::ordered_json::parse(R"({"command":"migrate","instance":"cache","steps":[
        {"id":"a","action":{"type":"leadOperator","namespace":"shop","failover":"cache","host":"db","port":6379}},
        {"id":"b","action":{"type":"leadOperator","namespace":"shop","failover":"cache"}}]})"));
    const std::string set = R"({"spec":{"bootstrapNode":{"host":"db","port":"6379","allowSentinels":false}}})";
    CHECK(lines_of(bench.plan.steps[0].action) ==
          Lines{"kubectl patch redisfailover cache -n shop --type=merge -p '" + set + "'"});
    CHECK(bench.forward().outcome == Outcome::done);
    CHECK(bench.client.patched ==
          Lines{"redisfailovers shop/cache " + set, R"(redisfailovers shop/cache {"spec":{"bootstrapNode":null}})"});
}

TEST_CASE("Every step is done, in order, and completed steps are skipped") {
    Bench bench;
    bench.client.now["b"] = "new";
    const Report report = bench.forward();
    CHECK(report.outcome == Outcome::done);
    CHECK(report.committed);
    CHECK(bench.watcher.events == Lines{"a done", "b already", "c done", "d done", "e done"});
    CHECK(bench.client.patched == Lines{"a=new", "c=new", "d=new", "e=new"});
}

TEST_CASE("Nothing was to be done: noop") {
    Bench bench;
    for (auto& [name, to] : bench.client.now) to = "new";
    const Report report = bench.forward();
    CHECK(report.outcome == Outcome::noop);
    CHECK_FALSE(report.changed);
    CHECK(bench.client.patched.empty());
}

TEST_CASE("A failure before the point of no return is undone, newest first, and verified") {
    Bench bench;
    bench.client.broken["c"] = Error{ErrorCode::server, "c said no", "", "", ""};
    const Report report = bench.forward();
    CHECK(report.outcome == Outcome::rolled_back);
    CHECK(report.errors.front().message == "c said no");
    CHECK(bench.watcher.events == Lines{"a done", "b done", "c failed", "b undone", "a undone"});
    CHECK(bench.state() == "a=old b=old c=old d=old e=old");
}

TEST_CASE("Replicas that were detached for the deletion of their master's pod are not reattached when a step fails") {
    Bench it;
    Step detach, gone;
    detach.id = "detach";
    detach.action = Send{{{"redis-1", {{"REPLICAOF", "127.0.0.1", "1"}}}}};
    detach.after = {FollowsAddress{"redis-1", redis::parking_host, redis::parking_port}};
    detach.undo = {Wait{}};
    detach.timeout_ms = 1;
    gone.id = "delete";
    gone.action = DeletePod{"redis-0", "uid-0"};
    it.plan.steps.insert(it.plan.steps.begin() + 1, {detach, gone});
    it.client.direct = fail(Error{ErrorCode::timeout, "no answer", {}, {}, reasons::uncertain});
    const Report before = it.forward();
    CHECK(before.outcome == Outcome::rolled_back);  // nothing was deleted yet
    CHECK(it.state() == "a=old b=old c=old d=old e=old");
    const Report report = it.forward({"a", "detach", "delete"});
    CHECK(report.outcome == Outcome::incomplete);
    CHECK(report.errors.front().hint.ends_with("when the pod is gone: redisctl resume"));
    CHECK(report.errors.front().hint.find("redisctl failover --accept-data-loss") != std::string::npos);
    CHECK(it.state() == "a=new b=old c=old d=old e=old");
}

TEST_CASE("A failed precondition before the first change refuses the plan") {
    Bench bench;
    bench.client.now["a"] = "elsewhere";
    const Report report = bench.forward();
    CHECK(report.outcome == Outcome::refused);
    CHECK(report.errors.front().code == ErrorCode::conflict);
    CHECK(report.errors.front().message == "Service a selects to=elsewhere");
    CHECK(bench.client.patched.empty());
}

TEST_CASE("An undo that cannot be verified is incomplete, with a hint to retry") {
    Bench bench;
    bench.at("b").undone = {SelectorIs{"b", {{"to", "never"}}}};
    bench.at("b").undo = {Wait{}};
    bench.client.broken["c"] = Error{ErrorCode::server, "c said no", "", "", ""};
    bench.client.interrupted = true;
    const Report report = bench.forward();
    CHECK(report.outcome == Outcome::incomplete);
    CHECK(report.errors.back().message == "it is unknown whether b was undone: Service b selects to=new");
    CHECK(report.errors.back().hint == "redisctl abort");
    CHECK(bench.watcher.events == Lines{"a done", "b done", "c failed", "b undo-failed", "a undone"});
    CHECK(bench.state() == "a=old b=new c=old d=old e=old");
}

TEST_CASE("After the point of no return the rest is finished, whatever fails") {
    Bench bench;
    bench.client.broken["d"] = Error{ErrorCode::server, "d said no", "", "", ""};
    const Report report = bench.forward();
    CHECK(report.outcome == Outcome::incomplete);
    CHECK(report.committed);
    CHECK(report.errors.size() == 1);
    CHECK(bench.state() == "a=new b=new c=new d=old e=new");
}

TEST_CASE("A step that is not essential is a warning") {
    Bench bench;
    bench.at("e").essential = false;
    bench.client.broken["e"] = Error{ErrorCode::server, "e said no", "", "", ""};
    const Report report = bench.forward();
    CHECK(report.outcome == Outcome::done);
    CHECK(report.errors.empty());
    CHECK(report.warnings.front().message == "e said no");
}

TEST_CASE("If it is unknown whether the point of no return was passed, nothing is undone") {
    Bench bench;
    bench.client.silent["c"] = Error{ErrorCode::timeout, "no answer", "", "", reasons::uncertain};
    bench.client.unread["c"] = Error{ErrorCode::timeout, "no answer", "", "", ""};
    bench.at("c").before.clear();
    const Report report = bench.forward();
    CHECK(report.outcome == Outcome::unknown);
    CHECK(bench.state() == "a=new b=new c=new d=old e=old");
}

TEST_CASE("An unanswered step without an undo is rolled back only if it is seen to have no effect") {
    Bench bench;
    Step& step = bench.at("b");
    step.undo.clear();
    const Error lost{ErrorCode::timeout, "no answer", "", "", reasons::uncertain};
    bench.client.silent["b"] = lost;
    Outcome expected = Outcome::unknown;
    SUBCASE("it has no postcondition") {
        step.after.clear();
    }
    SUBCASE("its effect cannot be read") {
        step.before.clear();
        bench.client.unread["b"] = lost;
    }
    SUBCASE("a part of it took effect") {
        step.after.emplace_back(SelectorIs{"e", {{"to", "new"}}});
        expected = Outcome::incomplete;
    }
    SUBCASE("it had no effect") {
        bench.client.broken["b"] = lost;
        expected = Outcome::rolled_back;
    }
    CHECK(bench.forward().outcome == expected);
    CHECK(bench.client.now["a"] == "old");
}

TEST_CASE("A rollback also accounts for the steps before the one that failed") {
    Bench bench;
    bench.at("a").undo.clear();
    bench.client.broken["c"] = Error{ErrorCode::server, "c said no", "", "", ""};
    SUBCASE("an unessential step got no answer") {
        bench.at("a").essential = false;
        bench.at("a").after.clear();
        bench.client.silent["a"] = Error{ErrorCode::timeout, "no answer", "", "", reasons::uncertain};
        CHECK(bench.forward().outcome == Outcome::unknown);
    }
    SUBCASE("a step without an undo has succeeded") {
        const Report report = bench.forward();
        CHECK(report.outcome == Outcome::rolled_back);
        REQUIRE(report.warnings.size() == 1);
        CHECK(report.warnings.front().reason == "NOT_UNDONE");
    }
    CHECK(bench.state() == "a=new b=old c=old d=old e=old");
}

TEST_CASE("An unanswered pod deletion may still happen, so it is not rolled back") {
    struct SlowApi : Services {
        Result<void> delete_pod(const std::string&, const std::string&, kube::Grace) override {
            return fail(uncertain_error("no answer", ""));
        }
    } client;
    Bench bench;
    bench.plan.steps.clear();
    add_step(bench.plan, "delete", "", "", DeletePod{"redis-0", "uid-0"});
    Journal journal = bench.journal();
    CHECK(execute(client, journal, bench.watcher, bench.plan, {}).outcome == Outcome::unknown);
}

TEST_CASE("An abort with nothing to undo succeeds only if the step had no effect") {
    Bench bench;
    bench.at("a").undo.clear();
    CHECK(bench.backward({"a"}).outcome == Outcome::rolled_back);
    bench.client.now["a"] = "new";
    CHECK(bench.backward({"a"}).outcome == Outcome::incomplete);
}

TEST_CASE("A step whose response is lost succeeds if its postconditions hold") {
    Bench bench;
    bench.client.silent["c"] = Error{ErrorCode::timeout, "no answer", "", "", reasons::uncertain};
    const Report report = bench.forward();
    CHECK(report.outcome == Outcome::done);
    CHECK(bench.state() == "a=new b=new c=new d=new e=new");
}

TEST_CASE("Declining a step refuses the plan before the first change, and undoes it afterwards") {
    for (const auto& [before, outcome, events] :
         {std::tuple{"a", Outcome::refused, Lines{}},
          std::tuple{"b", Outcome::rolled_back, Lines{"a done", "a undone"}},
          std::tuple{"d", Outcome::done, Lines{"a done", "b done", "c done", "d done", "e done"}}}) {
        Bench bench;
        bench.watcher.stop_before = before;
        CHECK(bench.forward().outcome == outcome);
        CHECK(bench.watcher.events == events);
    }
}

TEST_CASE("Without the lock nothing is changed any more") {
    Bench bench;
    bench.client.lock_lost = Error{ErrorCode::conflict, "the lease is another's", "", "", ""};
    const Report report = bench.forward();
    CHECK(report.outcome == Outcome::refused);
    CHECK(report.errors.front().message == "the lease is another's");
    CHECK(bench.client.patched.empty());
}

TEST_CASE("A write through a Service is found on the new master, or the cause is reported") {
    Bench bench;
    bench.at("e").action = ServiceProbe{"e", "10.96.0.7:6379", "redis-1", "redisctl:probe:1", 1};
    bench.at("e").before = bench.at("e").after = bench.at("e").already = {};
    bench.at("e").essential = false;
    const auto reply = [](redis::Value::Type type, std::string text, int64_t number = 0) {
        return std::vector<redis::Value>{{type, std::move(text), number, {}}};
    };
    using Type = redis::Value::Type;
    SUBCASE("one connection cannot use up the timeout") {
        std::get<ServiceProbe>(bench.at("e").action).timeout_ms = 60'000;
        bench.client.through = reply(Type::status, "OK");
        bench.client.direct = reply(Type::integer, "", 1);
        CHECK(bench.forward().warnings.empty());
        CHECK(bench.client.probe_deadline.passed(SteadyClock::now() + Millis(1'000)));
    }
    SUBCASE("it is there") {
        bench.client.through = reply(Type::status, "OK");
        bench.client.direct = reply(Type::integer, "", 1);
        CHECK(bench.forward().warnings.empty());
        CHECK(bench.client.probed_addresses == Lines{"10.96.0.7:6379"});
    }
    SUBCASE("the new master has stopped") {
        std::get<ServiceProbe>(bench.at("e").action).timeout_ms = 5'000;
        CHECK(bench.forward().warnings.at(0).code == ErrorCode::unreachable);
        CHECK(bench.client.probed_addresses.size() == 1);
    }
    std::string cause;
    bench.client.direct = reply(Type::integer, "", 0);
    SUBCASE("somebody else took it") {
        bench.client.through = reply(Type::status, "OK");
        cause = "another node accepted it";
    }
    SUBCASE("a replica refused it") {
        bench.client.through = reply(Type::error, "READONLY You can't write against a read only replica.");
        cause = "READONLY You can't write against a read only replica.";
    }
    SUBCASE("nobody is behind it") {
        cause = "there is no Redis here";
    }
    if (cause.empty()) return;
    const Report report = bench.forward();
    CHECK(report.outcome == Outcome::done);
    REQUIRE(report.warnings.size() == 1);
    CHECK(report.warnings.front().message == "a write through Service e did not reach redis-1");
    CHECK(report.warnings.front().cause == cause);
}

TEST_CASE("A resumed run skips the steps whose effect it observes") {
    for (const size_t done : {0U, 1U, 2U, 3U, 4U, 5U}) {
        Bench bench;
        std::set<std::string> begun;
        for (size_t i = 0; i < done; i++) {
            begun.insert(bench.plan.steps[i].id);
            bench.client.now[bench.plan.steps[i].id] = "new";
        }
        if (begun.empty()) begun.insert("a");  // intended, and killed before it was sent
        const Report report = bench.forward(begun);
        CAPTURE(done);
        CHECK(report.outcome == Outcome::done);
        CHECK(bench.state() == "a=new b=new c=new d=new e=new");
        CHECK(bench.client.patched.size() == 5 - done);
    }
}

TEST_CASE("Undone later: only what was begun, and not after the point of no return") {
    Bench bench;
    bench.client.now["a"] = bench.client.now["b"] = "new";
    Report report = bench.backward({"a"});
    CHECK(report.outcome == Outcome::rolled_back);
    CHECK(bench.state() == "a=old b=new c=old d=old e=old");

    bench.client.now["c"] = "new";
    report = bench.backward({"a", "b", "c"});
    CHECK(report.outcome == Outcome::refused);
    CHECK(bench.state() == "a=old b=new c=new d=old e=old");
}

TEST_CASE("A journal that cannot be written keeps everything as it is") {
    Bench bench;
    Journal journal = bench.journal();
    // From here on the disk is full for this process.
    rlimit before{};
    getrlimit(RLIMIT_FSIZE, &before);
    const auto handler = std::signal(SIGXFSZ, SIG_IGN);
    const rlimit full{static_cast<rlim_t>(std::filesystem::file_size(journal.path())), before.rlim_max};
    setrlimit(RLIMIT_FSIZE, &full);
    const Report report = execute(bench.client, journal, bench.watcher, bench.plan, {});
    setrlimit(RLIMIT_FSIZE, &before);
    std::signal(SIGXFSZ, handler);
    CHECK(report.outcome == Outcome::refused);
    CHECK(report.errors.front().code == ErrorCode::refused);
    CHECK(bench.client.patched.empty());
}
