#include "tests/support/world.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::testing;
using model::Health;
using Texts = std::vector<std::string>;

namespace {

struct Expected {
    std::string code;
    Severity severity;
    std::string node, message, hint;
};

void check(const InstanceState& state, const Expected& expected) {
    CAPTURE(expected.code);
    auto found = finding(state, expected.code);
    REQUIRE(found);
    CHECK(found->severity == expected.severity);
    CHECK(found->instance == state.full_name());
    CHECK(found->node == expected.node);
    CHECK(found->message == expected.message);
    CHECK(found->hint == expected.hint);
}

const std::string at_redis = " -n default --instance redis";

}  // namespace

TEST_CASE("Each trouble with a node has its finding") {
    struct Case {
        void (*spoil)(World&);
        Expected expected;
        Health health;
    };
    Case cases[] = {
        {[](auto& w) { w.silence("redis-2"); },
         {"NODE_UNREACHABLE", Severity::critical, "redis-2", "redis did not answer",
          "kubectl logs redis-2 -c redis --tail=50 -n default"},
         Health::critical},
        {[](auto& w) {
             w.silence("redis-2", {ErrorCode::unreachable, "pod default/redis-2 is Pending", "", "kubectl describe pod",
                                   "NOT_RUNNING"});
         },
         {"NODE_NOT_RUNNING", Severity::critical, "redis-2", "pod default/redis-2 is Pending", "kubectl describe pod"},
         Health::critical},
        {[](auto& w) {
             w.silence("redis-2", {ErrorCode::unreachable, "pod only sleeps", "", "x", "DIAGNOSTIC_MODE"});
         },
         {"NODE_NOT_RUNNING", Severity::critical, "redis-2", "pod only sleeps", "x"},
         Health::critical},
        {[](auto& w) {
             w.silence("redis-2",
                       {ErrorCode::unauthenticated, "redis-2 refused the password", "WRONGPASS", "x", "WRONGPASS"});
         },
         {"NODE_DENIED", Severity::critical, "redis-2",
          "redis-2 refused the password (WRONGPASS); the other nodes accept these credentials, so this node's "
          "requirepass or ACL user differs",
          "x\nto give it the same password as the other nodes: redisctl password sync --to-password-file FILE" +
              at_redis},
         Health::critical},
        {[](auto& w) {
             w.silence("redis-2", {ErrorCode::server, "redis-2 is loading", "", "x", "LOADING"});
         },
         {"LOADING", Severity::critical, "redis-2", "redis-2 is loading", "x"},
         Health::critical},
        {[](auto& w) {
             w.silence("redis-2", {ErrorCode::protocol, "redis-2 speaks HTTP", "", "x", ""});
         },
         {"NODE_ERROR", Severity::critical, "redis-2", "redis-2 speaks HTTP", "x"},
         Health::critical},
        {[](auto& w) { w.view("redis-0").loading = true; },
         {"LOADING", Severity::critical, "redis-0", "redis-0 is loading its data and does not serve commands yet",
          "redisctl wait --for healthy" + at_redis},
         Health::critical},
        {[](auto& w) { w.view("redis-1").loading = true; },
         {"LOADING", Severity::warning, "redis-1", "redis-1 is loading its data and does not serve commands yet",
          "redisctl wait --for healthy" + at_redis},
         Health::degraded},
        {[](auto& w) {
             w.view("redis-1").link_up = false;
             w.view("redis-1").link_down_seconds = 12;
         },
         {"REPLICA_LINK_DOWN", Severity::critical, "redis-1",
          "redis-1 is disconnected from its master redis-0 (for 12 s)", "redisctl doctor" + at_redis},
         Health::critical},
        {[](auto& w) {
             w.view("redis-1").link_up = false;
             w.view("redis-1").awaits_rdb = true;
             w.view("redis-0").replicas.erase(w.view("redis-0").replicas.begin());
         },
         {"REPLICA_LINK_DOWN", Severity::critical, "redis-1", "redis-1 is disconnected from its master redis-0",
          "redisctl doctor" + at_redis},
         Health::critical},
        {[](auto& w) {
             w.view("redis-1").link_up = false;
             w.view("redis-1").is_resyncing = true;
         },
         {"REPLICA_SYNCING", Severity::warning, "redis-1",
          "redis-1 is doing a full resync from redis-0: it cannot be promoted until the resync finishes",
          "redisctl replication-info" + at_redis},
         Health::degraded},
        {[](auto& w) {
             w.view("redis-1").link_up = false;
             w.view("redis-1").replid = history_b;
         },
         {"REPLICA_ON_OTHER_HISTORY", Severity::warning, "redis-1",
          "redis-1 and redis-0 have different replication histories: when redis-1 reconnects, it does a full resync "
          "and loses its own writes",
          "redisctl replication-info" + at_redis},
         Health::critical},
        {[](auto& w) { w.view("redis-1").applied_offset.reset(); },
         {"LAG_UNKNOWN", Severity::warning, "redis-1", "the lag of redis-1 behind redis-0 is unknown",
          "redisctl replication-info" + at_redis},
         Health::degraded},
        {[](auto& w) { w.view("redis-1").read_only = false; },
         {"WRITABLE_REPLICA", Severity::warning, "redis-1",
          "redis-1 is a writable replica (replica-read-only no): writes made on it are never replicated and are lost "
          "at its next full resync",
          "redisctl config set replica-read-only yes --node redis-1" + at_redis +
              "\nthen discard the writes made on the replica: redisctl resync-replica redis-1 --full" + at_redis},
         Health::degraded},
        {[](auto& w) { w.view("redis-1").master_host = "10.9.9.9"; },
         {"ORPHAN", Severity::critical, "redis-1",
          "redis-1 replicates from 10.9.9.9:6379, which is not a node of this instance", "redisctl heal" + at_redis},
         Health::critical},
        {[](auto& w) { w.view("redis-0").failover_state = "waiting-for-sync"; },
         {"FAILOVER_IN_PROGRESS", Severity::warning, "redis-0",
          "redis-0 is in the middle of a failover: waiting-for-sync", "redisctl replication-info" + at_redis},
         Health::degraded},
        {[](auto& w) { w.view("redis-2").version = "8.0.2"; },
         {"MIXED_VERSIONS", Severity::warning, "",
          "the nodes run different versions: redis 7.0.15 (redis-0), redis 8.0.2 (redis-2)",
          "redisctl version" + at_redis},
         Health::degraded},
    };
    for (const auto& one : cases) {
        World world(sb_replica());
        one.spoil(world);
        auto state = world.look();
        check(state, one.expected);
        CHECK(state.health == one.health);
    }
}

TEST_CASE("A silent master is no lag unknown, its own finding says it") {
    World world(sb_replica());
    world.silence("redis-0");
    CHECK(codes(world.look()) == Texts{"NODE_UNREACHABLE redis-0"});
}

TEST_CASE("Two masters are a split, and every witness is named") {
    World world(sb_replica());
    world.promote("redis-1");
    auto state = world.look();
    CHECK(codes(state) == Texts{"SPLIT_BRAIN", "MASTER_DISAGREEMENT"});
    check(state,
          {"SPLIT_BRAIN", Severity::critical, "",
           "split brain: redis-0, redis-1 are masters at the same time, and do not replicate writes to each other",
           "redisctl heal" + at_redis});
    check(state, {"MASTER_DISAGREEMENT", Severity::critical, "",
                  "nodes, Sentinels and Services disagree on the master: role redis-0, role redis-2, service redis, "
                  "service redis-master report redis-0; role redis-1 reports redis-1",
                  "redisctl heal" + at_redis});
    CHECK(state.masters.agreed == "");
}

TEST_CASE("A sentence about a thousand nodes stays one") {
    World world(sb_replica("redis", "redis", 9));
    world.promote("redis-1");
    CHECK(finding(world.look(), "MASTER_DISAGREEMENT")->message ==
          "nodes, Sentinels and Services disagree on the master: role redis-0, role redis-2, role redis-3, role "
          "redis-4, role redis-5 and 5 more report redis-0; role redis-1 reports redis-1");
}

TEST_CASE("No master: all follow somebody, or the one that was is silent") {
    World world(sb_replica());
    world.follow("redis-0", "redis-1");
    world.follow("redis-1", "redis-0");
    for (const char* name : {"redis-0", "redis-1"}) world.view(name).link_up = false;
    auto state = world.look();
    check(state, {"NO_MASTER", Severity::critical, "", "no node is a master: every write is refused",
                  "redisctl heal" + at_redis});
    check(state,
          {"REPLICATION_LOOP", Severity::critical, "",
           "redis-0, redis-1 replicate from each other in a loop: none of them is a master, and all refuse writes",
           "redisctl heal" + at_redis});

    World silent(sb_replica());
    silent.silence("redis-0");
    for (const char* name : {"redis-1", "redis-2"}) silent.view(name).link_up = false;
    check(silent.look(), {"NO_MASTER", Severity::critical, "",
                          "the master redis-0 does not respond, and no other node is a master: every write fails",
                          "redisctl failover --accept-data-loss --failed redis-0" + at_redis});
}

TEST_CASE("The hint says to wait while the master's pod is only starting") {
    const auto hint_for = [](const std::string& waiting_reason, int64_t outage_seconds) {
        auto listed = sb_replica();
        kube::Pod& pod = listed.pods.at(0);
        pod.phase = "Pending";
        pod.created.clear();
        pod.statuses = {{"redis", waiting_reason}};
        World world(std::move(listed));
        world.silence("redis-0");
        for (const char* name : {"redis-1", "redis-2"}) {
            world.view(name).link_up = false;
            world.view(name).link_down_seconds = outage_seconds;
        }
        const auto state = world.look();
        return finding(state, "NO_MASTER")->hint;
    };
    CHECK(hint_for("ContainerCreating", 20).starts_with("pod redis-0 is starting; wait about 40 s: redisctl wait"));
    CHECK(hint_for("ContainerCreating", 20).ends_with("--failed redis-0" + at_redis));
    CHECK(hint_for("ContainerCreating", 300).starts_with("redisctl failover"));
    CHECK(hint_for("ImagePullBackOff", 20).starts_with("redisctl failover"));
}

TEST_CASE("An outage names the missing image of the master's pod first") {
    auto listed = sb_replica();
    listed.pods.at(0).phase = "Pending";
    listed.pods.at(0).statuses = {{"redis", "ImagePullBackOff"}};
    World world(std::move(listed));
    world.silence("redis-0");
    for (const char* name : {"redis-1", "redis-2"}) world.view(name).link_up = false;
    const auto state = world.look();
    CHECK(finding(state, "NO_MASTER")->message.starts_with("pod redis-0 cannot pull its image"));
}

TEST_CASE("A master whose pod is being deleted stays a node") {
    auto listed = sb_replica();
    listed.pods.at(0).meta.terminating = true;
    World world(std::move(listed));
    auto state = world.look();
    CHECK(state.masters.agreed == "redis-0");
    check(state, {"MASTER_TERMINATING", Severity::critical, "redis-1",
                  "redis-1 replicates from redis-0, which is being deleted but still responds",
                  "redisctl failover --from redis-0" + at_redis});
    CHECK(!finding(state, "NO_MASTER"));

    world.silence("redis-0");
    for (const char* name : {"redis-1", "redis-2"}) world.view(name).link_up = false;
    state = world.look();
    for (const char* code : {"MASTER_TERMINATING", "NO_MASTER"}) {
        REQUIRE(finding(state, code));
        CHECK(finding(state, code)->hint == "redisctl failover --accept-data-loss --failed redis-0" + at_redis);
    }
    CHECK(!finding(state, "ORPHAN"));
}

TEST_CASE("A circle of three is one finding") {
    World world({{"a", 1}, {"b", 1}, {"c", 1}});
    world.follow("a:1", "b:1");
    world.follow("b:1", "c:1");
    world.follow("c:1", "a:1");
    auto state = world.look();
    auto loop = finding(state, "REPLICATION_LOOP");
    REQUIRE(loop);
    CHECK(loop->message ==
          "a:1, b:1, c:1 replicate from each other in a loop: none of them is a master, and all refuse writes");
    CHECK(loop->hint == "redisctl heal");
    CHECK_FALSE(finding(state, "REPLICA_OF_REPLICA"));
}

TEST_CASE("A node that follows itself has no master") {
    World world(sb_replica());
    world.follow("redis-1", "redis-1");
    check(world.look(), {"SELF_FOLLOWING", Severity::critical, "redis-1",
                         "redis-1 is configured as a replica of itself: it has no master and refuses writes",
                         "redisctl heal" + at_redis});
}

TEST_CASE("When nobody answers, health is unknown and no master is missed") {
    World world(sb_replica());
    for (const char* name : {"redis-0", "redis-1", "redis-2"}) world.silence(name);
    auto state = world.look();
    CHECK(state.health == Health::unknown);
    CHECK(codes(state) == Texts{"NODE_UNREACHABLE redis-0", "NODE_UNREACHABLE redis-1", "NODE_UNREACHABLE redis-2"});
    CHECK(state.nodes[0].address_text() == "10.0.1.0:6379");
    CHECK(state.nodes[0].error()->message == "redis did not answer");
}

TEST_CASE("A chart's master that is not at home is drift") {
    World world(sb_replica());
    auto lines = world.view("redis-0").replicas;
    world.view("redis-1") = master_view("run-1");
    world.follow("redis-0", "redis-1");
    world.follow("redis-2", "redis-1");
    auto state = world.look();
    check(state, {"HOME_DRIFT", Severity::critical, "redis-1",
                  "redis-1 is the master, but not the chart's initial master pod: restarting any pod can undo the "
                  "failover, and lose all writes made since",
                  "to return to the initial master: redisctl return-home" + at_redis});
    check(state,
          {"SERVICE_ROUTES_TO_REPLICA", Severity::critical, "", "Service redis routes to redis-0, which refuses writes",
           "kubectl get endpointslices -l kubernetes.io/service-name=redis -o wide -n default"});

    World bitnami(bitnami_replication(1));
    bitnami.view("redis-replicas-0") = master_view("run-1");
    bitnami.follow("redis-master-0", "redis-replicas-0");
    CHECK(finding(bitnami.look(), "HOME_DRIFT")->node == "redis-replicas-0");
}

TEST_CASE("A Service whose selector Helm has restored only in part leads to heal") {
    fleet::Listed listed = bitnami_replication(1);
    listed.pods[1].meta.labels["statefulset.kubernetes.io/pod-name"] = "redis-replicas-0";
    listed.services[1].selector["statefulset.kubernetes.io/pod-name"] = "redis-replicas-0";
    listed.slices.clear();
    make_slices(listed);
    World world(std::move(listed));
    world.view("redis-replicas-0") = master_view("run-1");
    world.follow("redis-master-0", "redis-replicas-0");
    const auto found = finding(world.look(), "SERVICE_WITHOUT_ENDPOINTS");
    REQUIRE(found);
    CHECK(found->hint == "redisctl heal" + at_redis);
}

TEST_CASE("A label that is late is named, whichever way it lies") {
    World world(spotahome("cache", 2));
    world.view("rfr-cache-1") = master_view("run-1");
    world.follow("rfr-cache-0", "rfr-cache-1");
    auto state = world.look();
    CHECK(codes(state) == Texts{"MASTER_DISAGREEMENT", "SERVICE_ROUTES_TO_REPLICA", "ROLE_LABEL_MISMATCH rfr-cache-0",
                                "ROLE_LABEL_MISMATCH rfr-cache-1"});
    check(state, {"ROLE_LABEL_MISMATCH", Severity::warning, "rfr-cache-0",
                  "pod rfr-cache-0 is labelled redisfailovers-role=master but is a replica",
                  "redisctl label sync --dry-run -n default --instance cache"});
}

TEST_CASE("A Service that leads to nothing") {
    auto listed = bitnami_sentinel(2, true);
    for (auto& one : listed.pods) one.meta.labels["isMaster"] = "false";
    make_slices(listed);
    World labelled(std::move(listed));
    // A label that all pods share could be in the StatefulSet's selector, until that has been read.
    CHECK(codes(labelled.look()) == Texts{"SERVICE_WITHOUT_ENDPOINTS"});
    labelled.instance().owner_selectors["redis-node"] = {};
    auto state = labelled.look();
    CHECK(codes(state) == Texts{"SERVICE_WITHOUT_ENDPOINTS", "ROLE_LABEL_MISMATCH redis-node-0"});
    check(state, {"SERVICE_WITHOUT_ENDPOINTS", Severity::critical, "",
                  "Service redis-master has no ready endpoint, so every write through it fails",
                  "redisctl label sync -n default --instance redis"});

    auto unlabelled = bitnami_sentinel(2, true);
    for (auto& one : unlabelled.pods) one.meta.labels.erase("isMaster");
    make_slices(unlabelled);
    state = World(std::move(unlabelled)).look();
    CHECK(codes(state) == Texts{"SERVICE_WITHOUT_ENDPOINTS", "ROLE_LABEL_MISMATCH redis-node-0"});
    CHECK(finding(state, "ROLE_LABEL_MISMATCH")->message ==
          "pod redis-node-0 is the master but lacks the label isMaster=true, which Service redis-master selects");

    auto replicas = bitnami_replication(1);
    replicas.services[2].selector["x"] = "y";
    replicas.services[2].selector.erase("app.kubernetes.io/component");
    for (auto& one : replicas.pods) one.meta.labels["x"] = "y";
    make_slices(replicas);
    World world(std::move(replicas));
    for (auto& slice : world.instance().slices)
        if (slice.service == "redis-replicas") slice.endpoints.clear();
    check(world.look(),
          {"SERVICE_WITHOUT_ENDPOINTS", Severity::warning, "", "Service redis-replicas has no ready endpoint",
           "kubectl get endpointslices -l kubernetes.io/service-name=redis-replicas -o wide -n default"});
}

TEST_CASE("Each trouble with Sentinels has its finding") {
    struct Case {
        void (*spoil)(World&);
        Expected expected;
    };
    auto status = "redisctl sentinel check" + at_redis;
    Case cases[] = {
        {[](auto& w) { w.sentinel(0).masters[0].host = "10.0.6.1"; },
         {"SENTINEL_DISAGREEMENT", Severity::critical, "",
          "the Sentinels report different masters: redis-master-0, redis-slave-0",
          "redisctl sentinel sync" + at_redis}},
        {[](auto& w) {
             w.promote("redis-slave-0");
             w.sentinel(0).masters[0].host = "10.0.6.1";
         },
         {"SENTINEL_DISAGREEMENT", Severity::critical, "",
          "the Sentinels report different masters: redis-master-0, redis-slave-0", "redisctl heal" + at_redis}},
        {[](auto& w) { w.sentinel(1).masters[0].flags = "master,s_down,o_down"; },
         {"SENTINEL_MASTER_DOWN", Severity::critical, "", "the Sentinels agree that the master is down", status}},
        {[](auto& w) { w.sentinel(1).masters.clear(); },
         {"SENTINEL_WATCHES_NOTHING", Severity::warning, "redis-sentinel-5c-b",
          "Sentinel redis-sentinel-5c-b is not monitoring this instance's master",
          "redisctl sentinel sync" + at_redis}},
        {[](auto& w) {
             for (size_t i = 0; i < 3; i++) w.sentinel(i).masters[0].known_sentinels = 4;
         },
         {"SENTINEL_GHOSTS", Severity::warning, "",
          "the Sentinels still list 5 Sentinels, but there are only 3: the stale ones still count toward the majority",
          "redisctl sentinel reset" + at_redis}},
        {[](auto& w) {
             for (size_t i = 0; i < 3; i++) w.sentinel(i).masters[0].known_sentinels = 6;
         },
         {"SENTINEL_NO_QUORUM", Severity::critical, "", "only 3 of 7 Sentinels respond, and a failover needs 4",
          status}},
        {[](auto& w) {
             for (size_t i = 0; i < 2; i++) w.answers().sentinels[i] = fail(ErrorCode::timeout, "no answer");
         },
         {"SENTINEL_NO_QUORUM", Severity::critical, "", "only 1 of 3 Sentinels respond, and a failover needs 2",
          status}},
        {[](auto& w) { w.answers().sentinels[0] = fail(ErrorCode::timeout, "no answer"); },
         {"NODE_UNREACHABLE", Severity::critical, "redis-sentinel-5c-a", "no answer",
          "kubectl logs redis-sentinel-5c-a -c sentinel --tail=50 -n default"}},
    };
    for (const auto& one : cases) {
        World world(hand_written());
        one.spoil(world);
        check(world.look(), one.expected);
    }
}

TEST_CASE("Sentinels of plain hosts that are known and silent count for the quorum, and are no ghosts") {
    World world({{"10.0.0.1", 6379}, {"10.0.0.2", 6379}});
    fleet::Node node;
    node.name = "10.0.0.9:26379";
    node.kind = fleet::NodeKind::sentinel;
    node.address = {"10.0.0.9", 26379};
    world.instance().sentinels.push_back(node);
    redis::SentinelMaster watched;
    watched.host = "10.0.0.1";
    watched.port = 6379;
    watched.known_sentinels = 2;
    watched.quorum = 2;
    watched.memory.emplace();
    watched.memory->replicas = {{"10.0.0.2", 6379, "", "slave", 500, {}}};
    for (const char* host : {"10.0.0.7", "10.0.0.8"})
        watched.memory->sentinels.push_back({host, 26379, host, "s_down,sentinel", 60'000, {}});
    redis::SentinelView view;
    view.masters = {watched};
    world.answers().sentinels.push_back(view);
    auto state = world.look();
    CHECK(codes(state) == Texts{"SENTINEL_NO_QUORUM"});
    CHECK(state.system == "sentinel");
    CHECK(state.sentinels[0].master_node == "10.0.0.1:6379");
}

TEST_CASE("Findings stand with the critical ones first, and never without an instance") {
    World world(sb_replica());
    world.view("redis-1").read_only = false;
    world.silence("redis-2");
    auto state = world.look();
    CHECK(codes(state) == Texts{"NODE_UNREACHABLE redis-2", "WRITABLE_REPLICA redis-1"});
    for (const auto& one : state.findings) CHECK(one.instance == "default/redis");
}
