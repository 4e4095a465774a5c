#include "promotion/planner.h"

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::failover;

namespace {

using Lines = std::vector<std::string>;

SwitchNode player(const std::string& name, const std::string& host) {
    SwitchNode one;
    one.name = one.pod = name;
    one.run_id = "run-" + name;
    one.host = one.listed_host = host;
    one.port = one.listed_port = 6379;
    one.addresses = {host + ":6379"};
    one.min_replicas = "0";
    one.min_replicas_lag = "10";
    return one;
}

// redis-0 is the master, redis-1 is to be it, redis-2 follows.
SwitchInput three() {
    SwitchInput input;
    input.instance = "redis";
    input.ns = "default";
    input.operation = "3f9c1a02b7d4";
    input.old = player("redis-0", "10.0.0.1");
    input.target = player("redis-1", "10.0.0.2");
    input.others = {player("redis-2", "10.0.0.3")};
    return input;
}

MovedService pinned(const std::string& name) {
    return {
        name, {{"statefulset.kubernetes.io/pod-name", "redis-0"}}, {{"statefulset.kubernetes.io/pod-name", "redis-1"}}};
}

// "fence~ promote!": what can be undone, what is the point of no return.
std::string ids(const Plan& plan) {
    std::string all;
    for (const Step& step : plan.steps)
        all += fmt::format("{}{}{}{}", all.empty() ? "" : " ", step.id, step.commits ? "!" : "",
                           step.undo.empty() ? "" : "~");
    return all;
}

// What is left to do when it is done.
Lines left_to_do(const Plan& plan) {
    Lines sentences;
    for (const Step& step : plan.steps)
        if (!step.achieved.empty()) sentences.push_back(step.achieved);
    return sentences;
}

Lines lines(const Plan& plan, const std::string& id) {
    for (const Step& step : plan.steps)
        if (step.id == id) return lines_of(step.action);
    return {"no such step"};
}

Lines undo_lines(const Plan& plan, const std::string& id) {
    Lines all;
    for (const Step& step : plan.steps)
        if (step.id == id)
            for (const Action& action : step.undo)
                for (const std::string& line : lines_of(action)) all.push_back(line);
    return all;
}

}  // namespace

TEST_CASE("An old master is given what it needs to follow, first of all, and loses it when all is undone") {
    SwitchInput input = three();
    input.old.lacks_tls_to_follow = input.old.exits_as_replica = true;
    for (const Plan& plan : {plan_failover_command(input, {}), plan_fenced(input, {})}) {
        CHECK(ids(plan).starts_with("replicate-over-tls~ outlive-disk~ probe "));
        CHECK(lines(plan, "replicate-over-tls") == Lines{"redis-0> CONFIG SET tls-replication yes"});
        CHECK(undo_lines(plan, "replicate-over-tls") == Lines{"redis-0> CONFIG SET tls-replication no"});
    }
    CHECK(ids(plan_failover_command(three(), {})).starts_with("probe "));
}

TEST_CASE("By FAILOVER: Services before, clients and the other replicas after") {
    SwitchInput input = three();
    input.services = {pinned("redis"), pinned("redis-master")};
    const Plan plan = plan_failover_command(input, {});
    CHECK(plan.engine == "failover-command");
    CHECK(plan.loss_bound == 0);
    CHECK(
        ids(plan) ==
        "probe route-redis~ route-redis-master~ endpoints-redis endpoints-redis-master verify hand-over!~ move-clients "
        "repoint replicas-linked old-follows write move-late-clients");
    CHECK(lines(plan, "hand-over") ==
          Lines{"redis-0> CLIENT PAUSE 3000 WRITE", "redis-0> CLIENT KILL TYPE normal SKIPME yes",
                "redis-0> FAILOVER TO 10.0.0.2 6379 TIMEOUT 3000", "redis-1> REPLCONF GETACK '*'",
                "redis-1> SET redisctl:probe:3f9c1a02b7d4:after 1 EX 600",
                "redis-0> CLIENT KILL ID for each subscriber that needs the master",
                "redis-0> CLIENT KILL TYPE normal SKIPME yes", "redis-0> CLIENT UNPAUSE"});
    CHECK(undo_lines(plan, "hand-over") == Lines{"if FAILOVER is running: redis-0> FAILOVER ABORT; writes stay paused "
                                                 "until redis-1 reports that it is still a replica",
                                                 "redis-0> CLIENT UNPAUSE"});
    CHECK(lines(plan, "repoint") == Lines{"redis-2> REPLICAOF 10.0.0.2 6379"});
    CHECK(lines(plan, "route-redis") ==
          Lines{R"(kubectl patch service redis --type=json -p '[{"op":"test","path":"/spec/selector","value":)"
                R"({"statefulset.kubernetes.io/pod-name":"redis-0"}},{"op":"replace","path":"/spec/selector","value":)"
                R"({"statefulset.kubernetes.io/pod-name":"redis-1"}}]')"});
    // The proxies' time is waited for once, behind the last.
    CHECK(lines(plan, "endpoints-redis") ==
          Lines{"wait until Service redis routes only to redis-1, then another 0 ms"});
    CHECK(lines(plan, "endpoints-redis-master") ==
          Lines{"wait until Service redis-master routes only to redis-1, then another 1200 ms"});
}

TEST_CASE("A label that an operator sets from the roles moves after the promotion, and before the clients") {
    SwitchInput input = three();
    input.labels = {MovedLabel{"role", "master", "slave", "master", "slave", {}, {"leader"}, true}};
    std::string order = ids(plan_failover_command(input, {}));
    std::erase_if(order, [](char marker) { return marker == '!' || marker == '~'; });
    CAPTURE(order);
    CHECK(order.find("hand-over label-role unlabel-role endpoints-leader move-clients") != std::string::npos);
}

TEST_CASE("Where the Services' own addresses can be reached, a write goes through each that moves") {
    SwitchInput input = three();
    input.services = {pinned("redis"), pinned("redis-headless")};
    input.labels = {MovedLabel{"isMaster", "true", "false", "true", "false", {}, {"redis-labelled"}}};
    input.service_addresses = {
        {"redis", "10.96.0.7:6379"}, {"redis-labelled", "10.96.0.8:6379"}, {"redis-other", "10.96.0.9:6379"}};
    SwitchOptions options;
    options.through_services = true;
    const Plan plan = plan_failover_command(input, options);
    CHECK(ids(plan).ends_with("write write-through-redis write-through-redis-labelled move-late-clients"));
    CHECK(lines(plan, "write-through-redis") ==
          Lines{"Service redis> SET redisctl:probe:3f9c1a02b7d4:after:redis 1 EX 600"});
    CHECK_FALSE(plan.steps.back().essential);
    options.probe = false;
    CHECK(ids(plan_failover_command(input, options)).find("write-through") == std::string::npos);
}

TEST_CASE(
    "A target that is called by name: FAILOVER goes by the listed address, everybody follows the name afterwards") {
    SwitchInput input = three();
    input.target.host = "redis-1.redis-headless";
    const Plan plan = plan_failover_command(input, {});
    CHECK(lines(plan, "hand-over").at(2) == "redis-0> FAILOVER TO 10.0.0.2 6379 TIMEOUT 3000");
    CHECK(lines(plan, "repoint") ==
          Lines{"redis-0> REPLICAOF redis-1.redis-headless 6379", "redis-2> REPLICAOF redis-1.redis-headless 6379"});
}

TEST_CASE("Fenced: refused writes without a timer, and each borrowed setting is given back") {
    SwitchInput input = three();
    input.old.min_replicas = "1";
    input.old.min_replicas_lag = "0";
    const Plan plan = plan_fenced(input, {});
    CHECK(ids(plan) ==
          "probe verify fence~ catch-up park~ drain promote! demote move-clients repoint "
          "replicas-linked old-follows write");
    CHECK(lines(plan, "fence") ==
          Lines{"redis-0> CONFIG SET min-replicas-max-lag 10", "redis-0> CONFIG SET min-replicas-to-write 1000"});
    CHECK(undo_lines(plan, "fence") ==
          Lines{"redis-0> CONFIG SET min-replicas-to-write 1", "redis-0> CONFIG SET min-replicas-max-lag 0"});
    CHECK(lines(plan, "park") == Lines{"redis-0> REPLICAOF 127.0.0.1 1"});
    CHECK(undo_lines(plan, "park") == Lines{"redis-0> REPLICAOF NO ONE"});
    CHECK(lines(plan, "demote") == Lines{"redis-0> MULTI", "redis-0> REPLICAOF 10.0.0.2 6379",
                                         "redis-0> CONFIG SET min-replicas-to-write 1",
                                         "redis-0> CONFIG SET min-replicas-max-lag 0", "redis-0> EXEC"});
}

TEST_CASE("An emergency: the Services leave the dead master first, nobody waits for proxies before the promotion") {
    SwitchInput input = three();
    input.services = {pinned("redis")};
    input.target.min_replicas = "2";
    const Plan plan = plan_emergency(input, {});
    CHECK(plan.mode == Mode::emergency);
    CHECK(plan.loss_bound == std::nullopt);
    CHECK(ids(plan) == "route-redis~ promote! lower-min-replicas repoint replicas-linked write endpoints-redis");
    CHECK(lines(plan, "lower-min-replicas") == Lines{"redis-1> CONFIG SET min-replicas-to-write 1"});
    CHECK(left_to_do(plan) ==
          Lines{"when the replicas are back, run: redisctl config set min-replicas-to-write 2 --node redis-1"});
    CHECK(plan.notes ==
          Lines{"the old master redis-0 may only be frozen or partitioned: connected clients could still write to it, "
                "and those writes would be lost; to prevent that, use --delete-old-pod",
                "min-replicas-to-write on redis-1 is lowered from 2 to 1: revert it when the replicas are back"});
}

TEST_CASE("The wait for suspended probes needs the target's link to be down only before its promotion") {
    for (const bool is_promoted : {false, true}) {
        Plan plan;
        plan.mode = Mode::emergency;
        plan.steps.emplace_back().commits = is_promoted;
        ScriptPatches patches;
        patches.suspend.emplace_back();
        patches.unchanged = {changes::LinkIsDown{"redis-1"}};
        add_probe_suspension(plan, patches);
        CHECK(std::holds_alternative<changes::LinkIsDown>(plan.steps.back().after.back()) == !is_promoted);
    }
}

TEST_CASE("The Service of a hardened release moves only once the old master's pod is gone") {
    SwitchInput input = three();
    input.services = {{"redis", {{"pod", "redis-0"}}, {{"pod", "redis-1"}}}};
    SwitchOptions options;
    options.delete_old_pod = true;
    CHECK(ids(plan_emergency(input, options)).starts_with("route-redis~ delete-old-pod old-pod-gone promote!"));
    input.is_hardened = true;
    CHECK(ids(plan_emergency(input, options)).starts_with("delete-old-pod old-pod-gone route-redis~ promote!"));
}

TEST_CASE("An emergency whose old pod is deleted first: promoted when its kubelet says that it is gone") {
    SwitchInput input = three();
    input.old.uid = "uid-0";
    SwitchOptions options;
    options.delete_old_pod = true;
    const Plan plan = plan_emergency(input, options);
    CHECK(ids(plan) == "delete-old-pod old-pod-gone promote! repoint replicas-linked write");
    CHECK(lines(plan, "delete-old-pod") == Lines{"kubectl delete pod redis-0 --grace-period=1 (uid uid-0)"});
    CHECK(plan.notes.empty());

    // The pod that comes after it may be empty, and would be copied by whoever follows its name.
    for (SwitchNode* replica : {&input.target, &input.others.front()}) {
        replica->followed_host = "redis-0.redis";
        replica->followed_port = 6379;
    }
    const Plan detached = plan_emergency(input, options);
    CHECK(ids(detached) == "detach~ delete-old-pod old-pod-gone promote! repoint replicas-linked write");
    CHECK(lines(detached, "detach") == Lines{"redis-1> REPLICAOF 127.0.0.1 1", "redis-2> REPLICAOF 127.0.0.1 1"});
    CHECK(lines_of(detached.steps.front().undo.front()) ==
          Lines{"redis-1> REPLICAOF redis-0.redis 6379", "redis-2> REPLICAOF redis-0.redis 6379"});

    // On plain hosts there is nothing that could be deleted.
    input.old.pod.clear();
    CHECK(ids(plan_emergency(input, options)) == "promote! repoint replicas-linked write");
    CHECK(plan_emergency(input, options).notes ==
          Lines{"the old master redis-0 may only be frozen or partitioned: connected clients could still write to it, "
                "and those writes would be lost"});
}

TEST_CASE("Away from home every moved Service says so, at home none does") {
    SwitchInput input = three();
    input.home = "redis-0";
    input.services = {pinned("redis")};
    CHECK(lines(plan_failover_command(input, {}), "annotate-redis") ==
          Lines{R"(kubectl patch service redis --type=merge -p '{"metadata":{"annotations":)"
                R"({"redisctl.io/drift":"redis-1 instead of redis-0, since operation 3f9c1a02b7d4"}}}')"});
    input.command = "evacuate";
    CHECK(left_to_do(plan_failover_command(input, {})) == Lines{"after the drain, run: redisctl return-home"});
    input.home = "redis-1";
    input.annotated = {"redis"};
    CHECK(left_to_do(plan_failover_command(input, {})).empty());
    CHECK(
        lines(plan_failover_command(input, {}), "annotate-redis") ==
        Lines{
            R"(kubectl patch service redis --type=merge -p '{"metadata":{"annotations":{"redisctl.io/drift":null}}}')"});
}

TEST_CASE("A label that only tells is moved behind the switch, one that leads a Service before it") {
    SwitchInput input = three();
    input.labels = {{"role", "master", "replica", "master", "replica", {}, {}}};
    CHECK(ids(plan_failover_command(input, {})) ==
          "probe verify hand-over!~ unlabel-role label-role move-clients repoint replicas-linked old-follows write");
    input.labels.front().services = {"redis-master"};
    CHECK(ids(plan_failover_command(input, {})) ==
          "probe label-role~ unlabel-role~ endpoints-redis-master verify hand-over!~ move-clients repoint "
          "replicas-linked old-follows write move-late-clients");
    input.pins = {{"redis-master", {{"role", "master"}}, {{"statefulset.kubernetes.io/pod-name", "redis-0"}}}};
    CHECK(ids(plan_failover_command(input, {}))
              .starts_with("probe pin-redis-master~ label-role~ unlabel-role~ unpin-redis-master~ endpoints-"));
    CHECK(ids(plan_emergency(input, {})).starts_with("unlabel-role~ label-role~ promote"));
}

TEST_CASE("Without a probe nothing of ours is written") {
    SwitchOptions options;
    options.probe = false;
    for (const Plan& plan :
         {plan_failover_command(three(), options), plan_fenced(three(), options), plan_emergency(three(), options)})
        for (const Step& step : plan.steps)
            for (const std::string& line : lines_of(step.action))
                CHECK(line.find("redisctl:probe") == std::string::npos);
}

TEST_CASE("A plan reads back from its JSON as the same plan") {
    SwitchInput input = three();
    input.services = {pinned("redis")};
    input.home = "redis-0";
    input.labels = {{"role", "master", "replica", "master", "replica", {"redis-2"}, {}}};
    for (const Plan& plan : {plan_failover_command(input, {}), plan_fenced(input, {}), plan_emergency(input, {})}) {
        const auto text = to_json(plan).dump();
        const auto again = plan_from_json(nlohmann::ordered_json::parse(text));
        REQUIRE(again);
        CHECK(to_json(*again).dump() == text);
    }
}

TEST_CASE("What is no plan is refused, not half read") {
    const auto whole = to_json(plan_fenced(three(), {}));
    for (const char* part : {"steps", "from", "addresses"}) {
        auto broken = whole;
        broken[part] = 7;
        const auto read = plan_from_json(broken);
        CAPTURE(part);
        REQUIRE_FALSE(read);
        CHECK(read.error().code == ErrorCode::protocol);
    }
    auto unknown = whole;
    unknown["steps"][0]["action"] = {{"type", "format-the-disk"}};
    CHECK_FALSE(plan_from_json(unknown));
}

TEST_CASE("SENTINEL RESET matches only the named master") {
    CHECK(changes::reset_words("cache[1]*").back() == R"(cache\[1\]\*)");
}
