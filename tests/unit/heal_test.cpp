#include "heal/diagnosis.h"
#include "heal/heal_planner.h"
#include "heal/resync.h"
#include "promotion/planner.h"
#include "tests/unit/healthy_instance.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::heal;
using namespace redisctl::testing;

namespace {

using Lines = std::vector<std::string>;

DivergentWrites divergent(const std::string& node, const std::string& versus, int64_t writes) {
    DivergentWrites one;
    one.node = node;
    one.versus = versus;
    one.writes = writes;
    one.bytes = writes * 30;
    return one;
}

// Three pods of the chart, of which redis-1 was promoted by hand; each node holds keys.
struct SplitWorld : HealthyInstance {
    SplitWorld() {
        world.promote("redis-1");
        renew();
        for (NodeState& node : state.nodes) node.info["db0"] = "keys=5,expires=0,avg_ttl=0";
    }

    Diagnosis diagnosed(int64_t only_0, int64_t only_1, const std::string& keep = {}) {
        input.keep = keep;
        input.divergent_writes = {divergent("redis-0", "redis-1", only_0), divergent("redis-1", "redis-0", only_1)};
        Diagnosis diagnosis = diagnose(state, input);
        if (!diagnosis.survivor.empty()) state.masters.current = diagnosis.survivor;
        return diagnosis;
    }

    Plan planned(const Diagnosis& diagnosis) {
        HealOptions options;
        options.operation = "3f9c1a02b7d4";
        options.directory = "/state/ops";
        return plan_heal(state, diagnosis, options);
    }

    HealInput input;
};

std::string ids(const Plan& plan) {
    std::string all;
    for (const Step& step : plan.steps) all += (all.empty() ? "" : " ") + step.id + (step.commits ? "!" : "");
    return all;
}

Lines lines(const Plan& plan, const std::string& id) {
    for (const Step& step : plan.steps)
        if (step.id == id) return lines_of(step.action);
    return {};
}

Lines names(const std::vector<Check>& checks) {
    Lines all;
    for (const Check& check : checks) all.push_back(check.name);
    return all;
}

}  // namespace

TEST_CASE("A healthy instance needs no heal") {
    HealthyInstance world;
    const Diagnosis diagnosis = diagnose(world.state, {});
    CHECK(diagnosis.healthy());
    CHECK(diagnosis.survivor == "redis-0");
    CHECK_FALSE(diagnosis.loses());
}

TEST_CASE("Two masters with the same data: the one that the Services route to stays") {
    SplitWorld world;
    const Diagnosis diagnosis = world.diagnosed(0, 0);
    CHECK(diagnosis.survivor == "redis-0");
    CHECK(diagnosis.why == "reported as the master by redis-2, service redis, service redis-master");
    CHECK(diagnosis.losers == Lines{"redis-1"});
    CHECK_FALSE(diagnosis.loses());
    const Plan plan = world.planned(diagnosis);
    CHECK(plan.loss_bound == 0);
    CHECK(ids(plan) ==
          "fence disconnect-redis-1 save-redis-1 demote! move-clients move-clients-redis-1 replicas-linked write");
}

TEST_CASE("A correct replica label is kept") {
    SplitWorld world;
    const char* labels[] = {"true", "true", "false"};
    for (size_t i = 0; i < 3; i++) {
        world.state.nodes[i].labels["isMaster"] = labels[i];
        world.state.nodes[i].role_label = std::string("isMaster=") + labels[i];
    }
    CHECK(ids(world.planned(world.diagnosed(0, 0))) ==
          "fence save-redis-1 demote! unlabel-redis-1 move-clients move-clients-redis-1 replicas-linked write");
    world.state.nodes[1].role_label = "isMaster=false";
    CHECK(ids(world.planned(world.diagnosed(0, 0))) ==
          "fence disconnect-redis-1 save-redis-1 demote! move-clients move-clients-redis-1 replicas-linked write");
    // The survivor is labelled as a replica, and no pod as the master.
    world.state.nodes[0].role_label = "isMaster=false";
    CHECK(ids(world.planned(world.diagnosed(0, 0))) ==
          "fence disconnect-redis-1 save-redis-1 demote! move-clients move-clients-redis-1 replicas-linked write");
}

TEST_CASE("Two masters: the one with all writes stays, whatever the witnesses name") {
    SplitWorld world;
    const Diagnosis diagnosis = world.diagnosed(0, 7);
    CHECK(diagnosis.survivor == "redis-1");
    CHECK(diagnosis.why == "it has all the writes of the other nodes");
    CHECK_FALSE(diagnosis.loses());
}

TEST_CASE("Two masters with divergent writes: the user must choose") {
    SplitWorld world;
    const Diagnosis diagnosis = world.diagnosed(3, 7);
    CHECK(diagnosis.survivor == "");
    REQUIRE(names(diagnosis.checks) == Lines{"keep"});
    for (const char* choice : {"--keep redis-0", "--keep redis-1"})
        CHECK(diagnosis.checks.front().hint.find(choice) != std::string::npos);
    CHECK(world.planned(diagnosis).steps.empty());
}

TEST_CASE("Services move before the loser is fenced, and its writes are saved before it is demoted") {
    SplitWorld world;
    const Diagnosis diagnosis = world.diagnosed(3, 7, "redis-1");
    CHECK(diagnosis.survivor == "redis-1");
    CHECK(diagnosis.loses());
    const Plan plan = world.planned(diagnosis);
    CHECK(ids(plan) ==
          "route-redis route-redis-master endpoints-redis endpoints-redis-master fence save-redis-0 demote! "
          "move-clients repoint move-clients-redis-0 replicas-linked write annotate-redis annotate-redis-master");
    CHECK(plan.loss_bound == 90);
    CHECK(plan.loss_reason == "redis-0 has 3 writes that redis-1 does not have");
    CHECK(lines(plan, "fence") == Lines{"redis-0> CONFIG SET min-replicas-to-write 1000"});
    CHECK(lines(plan, "save-redis-0") == Lines{"redis-0> PSYNC: save the writes that redis-1 does not have (file: "
                                               "/state/ops/3f9c1a02b7d4-lost-redis-0.resp)"});
    CHECK(lines(plan, "demote") == Lines{"redis-0> MULTI", "redis-0> REPLICAOF redis-1.redis-headless.default.svc 6379",
                                         "redis-0> CONFIG SET min-replicas-to-write 0", "redis-0> EXEC"});
    CHECK(lines(plan, "repoint") == Lines{"redis-2> REPLICAOF redis-1.redis-headless.default.svc 6379"});
}

// redis-1 was the master, and its pod was recreated. The chart makes it follow redis-0, and the others still follow its
// old address.
struct RestartedWorld : HealthyInstance {
    static constexpr const char* pod_name = "statefulset.kubernetes.io/pod-name";

    RestartedWorld() {
        for (const char* name : {"redis-0", "redis-2"}) {
            redis::NodeView& orphan = world.view(name) = replica_view(world.view(name).run_id, "10.0.0.77", 6379);
            orphan.link_up = false;
            orphan.link_down_seconds = 30;
        }
        world.follow("redis-1", "redis-0");
        world.view("redis-1").link_up = false;
        world.view("redis-1").uptime_seconds = 25;
        for (kube::Service& service : world.instance().services)
            if (service.selector.contains(pod_name)) service.selector[pod_name] = "redis-1";
        renew();
        node("redis-0").info["db0"] = node("redis-2").info["db0"] = "keys=5,expires=0,avg_ttl=0";
    }
};

TEST_CASE("The master's pod was recreated: a replica with data is promoted, and the loss is unknown") {
    RestartedWorld world;
    const Diagnosis diagnosis = diagnose(world.state, {});
    CHECK(names(diagnosis.checks) == Lines{});
    CHECK(diagnosis.survivor == "redis-0");
    CHECK(diagnosis.promote);
    CHECK(diagnosis.loses());
    REQUIRE(diagnosis.lost_writes.size() == 1);
    CHECK(diagnosis.lost_writes.front().node == "the previous process of redis-1");
    CHECK(diagnosis.lost_writes.front().reason == "10.0.0.77:6379 is gone, and its unreplicated writes are lost");
}

TEST_CASE("An unknown address may be an external master, unless a pod is known to have had it") {
    RestartedWorld world;
    SUBCASE("the pod is older than the broken link") {
        world.view("redis-1").uptime_seconds = 3600;
    }
    SUBCASE("the Services name different pods") {
        for (ServiceState& service : world.state.routes)
            if (service.name == "redis") service.selector = {std::string(RestartedWorld::pod_name) + "=redis-2"};
    }
    SUBCASE("the age of the broken link is unknown") {
        world.view("redis-0").link_down_seconds.reset();
    }
    const Diagnosis diagnosis = diagnose(world.state, {});
    CHECK(names(diagnosis.checks) == Lines{"silent"});
    CHECK(diagnosis.survivor == "");
}

TEST_CASE("The value before a fence comes from the newest journal that records it") {
    HealthyInstance world;
    (*world.node("redis-0").settings)["min-replicas-to-write"] = "1000";
    HealInput input;
    const auto recorded = [&](const std::string& value) {
        Recorded one;
        one.ended = true;
        Step fence;
        fence.undone = {SettingIs{"redis-0", "min-replicas-to-write", value}};
        one.plan.steps = {fence};
        return one;
    };
    input.journals = {recorded("1000"), recorded("2"), recorded("1")};
    const Diagnosis diagnosis = diagnose(world.state, input);
    REQUIRE(diagnosis.leftovers.size() == 1);
    CHECK(diagnosis.leftovers.front().back == "2");
    CHECK_FALSE(diagnosis.leftovers.front().assumed);
    CHECK(diagnosis.problems ==
          Lines{"redis-0 has min-replicas-to-write 1000, left by an interrupted run, so its writes are blocked"});
    input.journals.clear();
    CHECK(diagnose(world.state, input).leftovers.front().assumed);
}

TEST_CASE("Sentinels that cannot be reached block the heal") {
    SplitWorld world;
    world.node("redis-2").connections->sentinels = {"sentinel-1f2e3d4c-cmd"};
    const Diagnosis diagnosis = world.diagnosed(0, 0);
    CHECK(names(diagnosis.checks) == Lines{"watchers"});
    CHECK(diagnosis.checks.front().value == "sentinel-1f2e3d4c-cmd");
}

TEST_CASE("An unfinished operation blocks the heal") {
    HealthyInstance world;
    HealInput input;
    Recorded open;
    open.operation = "3f9c1a02b7d4";
    open.last_step = "fence";
    input.journals = {open};
    const Diagnosis diagnosis = diagnose(world.state, input);
    CHECK(diagnosis.problems == Lines{"an operation is not finished: 3f9c1a02b7d4 stopped at step fence"});
    CHECK(diagnosis.checks.front().hint == "redisctl resume 3f9c1a02b7d4");
}

TEST_CASE("A follower that cannot log in blocks the heal") {
    SplitWorld world;
    Diagnosis diagnosis = world.diagnosed(0, 0);
    world.node("redis-1").admitted_by_master = fail(ErrorCode::unauthenticated, "WRONGPASS");
    check_logins(world.state, diagnosis);
    REQUIRE(names(diagnosis.checks) == Lines{"login"});
    CHECK(diagnosis.checks.front().value == "WRONGPASS");
}

TEST_CASE("A former master that would replicate without TLS is switched to TLS") {
    SplitWorld world;
    for (const char* name : {"redis-0", "redis-2"}) (*world.node(name).settings)["tls-replication"] = "yes";
    Diagnosis diagnosis = world.diagnosed(0, 0);
    check_logins(world.state, diagnosis);
    CHECK(names(diagnosis.checks).empty());
    CHECK(followers_without_tls(world.state, diagnosis) == Lines{"redis-1"});
    // In the opposite case the user must decide which setting is right.
    for (const char* name : {"redis-0", "redis-2"}) (*world.node(name).settings)["tls-replication"] = "no";
    (*world.node("redis-1").settings)["tls-replication"] = "yes";
    check_logins(world.state, diagnosis);
    REQUIRE(names(diagnosis.checks) == Lines{"tls-replication"});
    CHECK(diagnosis.checks.front().hint == "run CONFIG SET tls-replication no on redis-1");
    CHECK(followers_without_tls(world.state, diagnosis).empty());
}

TEST_CASE("A linked replica is already attached, unless a full resync is requested") {
    HealthyInstance world;
    const ResyncOptions options{"redis-1", "3f9c1a02b7d4"}, full{"redis-1", "3f9c1a02b7d4", true};
    CHECK(is_attached(world.state, options));
    CHECK_FALSE(is_attached(world.state, full));
    CHECK_FALSE(resync_risks_data(world.state, full));
    CHECK(verdict(resync_checks(world.state, full), "other-copy") == "ok: redis-2");
    const Plan plan = plan_resync(world.state, full);
    CHECK(ids(plan) == "attach! linked");
    const std::string master = world.view("redis-1").master_host;
    CHECK(lines(plan, "attach") == Lines{"redis-1> MULTI", "redis-1> REPLICAOF NO ONE",
                                         "redis-1> REPLICAOF " + master + " 6379", "redis-1> EXEC"});
}

TEST_CASE("A replica whose link is down gets a new one, and its history is kept") {
    HealthyInstance world;
    const ResyncOptions options{"redis-1", "3f9c1a02b7d4"};
    world.view("redis-1").link_up = false;
    world.view("redis-0").backlog_first = 1;
    world.view("redis-0").backlog_histlen = 1000;
    const std::string master = world.view("redis-1").master_host;
    const Plan plan = plan_resync(world.state, options);
    CHECK(lines(plan, "attach") == Lines{"redis-1> MULTI", "redis-1> REPLICAOF 127.0.0.1 1",
                                         "redis-1> REPLICAOF " + master + " 6379", "redis-1> EXEC"});
    CHECK(plan.notes == Lines{"the master's backlog has the missing bytes, so a partial resync is enough"});
    CHECK_FALSE(resync_risks_data(world.state, options));
}

TEST_CASE("Erasing the only other copy, or a replica's divergent writes, needs confirmation") {
    HealthyInstance world;
    const ResyncOptions full{"redis-1", "3f9c1a02b7d4", true};
    for (NodeState& node : world.state.nodes) node.info["db0"] = "keys=5,expires=0,avg_ttl=0";
    world.view("redis-2").link_up = false;
    CHECK(verdict(resync_checks(world.state, full), "other-copy") == "warn: none");
    CHECK(resync_risks_data(world.state, full));

    world.view("redis-2").link_up = true;
    CHECK_FALSE(resync_risks_data(world.state, full));
    redis::NodeView& own = world.view("redis-1");
    own.link_up = false;
    own.replid = history_b;
    own.replid2 = history_a;
    own.second_offset = 951;
    own.applied_offset = 1200;
    CHECK(verdict(resync_checks(world.state, full), "own-writes") == "warn: 250 bytes");
    CHECK(resync_risks_data(world.state, full));
    CHECK(plan_resync(world.state, full).loss_bound == 250);
}

TEST_CASE("A master that lost its data is never copied") {
    HealthyInstance world;
    world.node("redis-1").info["db0"] = "keys=5,expires=0,avg_ttl=0";
    CHECK(verdict(resync_checks(world.state, {"redis-1", ""}), "master-data") ==
          "block: 0 keys on the master, 5 on the replica");
}
