#include "rules/condition/findings.h"
#include "tests/unit/healthy_instance.h"

#include <doctest/doctest.h>

#include <optional>
#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::testing;
using rules::Surroundings;

namespace {

std::optional<Finding> found(const HealthyInstance& it, const std::string& code, const Surroundings& around = {}) {
    for (const Finding& finding : rules::find_about_condition(it.state, around))
        if (finding.code == code) return finding;
    return std::nullopt;
}

const std::string first = "redis-0.redis-headless.default.svc.cluster.local";

// As sb-helm-charts has it: replicas follow the first pod by its name.
struct Named : HealthyInstance {
    Named() {
        for (const char* name : {"redis-1", "redis-2"}) view(name).master_host = first;
    }
    void without_endpoint(const std::string& pod) {
        for (kube::EndpointSlice& slice : state.slices)
            std::erase_if(slice.endpoints, [&](const kube::Endpoint& one) { return one.pod == pod; });
    }
};

Surroundings wishing(std::vector<std::string> redis) {
    Surroundings around;
    around.wishes.emplace();
    around.wishes->redis_config = std::move(redis);
    return around;
}

}  // namespace

TEST_CASE("Without a password the hint is the line for who makes the pods") {
    HealthyInstance it;
    CHECK(!found(it, "NO_PASSWORD"));
    Surroundings open;
    open.open_nodes = {"redis-1"};
    const auto finding = found(it, "NO_PASSWORD", open);
    REQUIRE(finding);
    CHECK(finding->severity == Severity::info);
    CHECK(finding->node == "redis-1");
    CHECK(finding->message ==
          "redis-1 needs no password: any client that reaches the port can read and delete all keys");
    CHECK(finding->hint == "helm upgrade redis CHART -n default --reuse-values --set-file redis.password=FILE");
    it.state.system = "spotahome";
    CHECK(
        found(it, "NO_PASSWORD", open)->hint ==
        R"(kubectl patch redisfailover redis --type merge -p '{"spec":{"auth":{"secretPath":"SECRET"}}}' -n default)");
}

TEST_CASE("A failover can lose writes only where somebody else promotes, and two replicas are there") {
    HealthyInstance it;
    CHECK(!found(it, "FAILOVER_CAN_LOSE_WRITES"));
    it.state.system = "spotahome";
    const auto finding = found(it, "FAILOVER_CAN_LOSE_WRITES");
    REQUIRE(finding);
    CHECK(finding->severity == Severity::info);
    CHECK(finding->hint == "redisctl config set min-replicas-to-write 1 -n default --instance redis");
    (*it.state.nodes[0].settings)["min-replicas-to-write"] = "1";
    CHECK(!found(it, "FAILOVER_CAN_LOSE_WRITES"));
    (*it.state.nodes[0].settings)["min-replicas-to-write"] = "0";
    it.state.nodes[2].view->link_up = false;
    CHECK(!found(it, "FAILOVER_CAN_LOSE_WRITES"));
}

TEST_CASE("A name that has its headless Service and an endpoint is found") {
    const Named it;
    CHECK(!found(it, "NAME_NOT_IN_DNS"));
    CHECK(!found(it, "CONDITION_UNKNOWN"));
}

TEST_CASE("A name without an endpoint, or without a Service, is not in DNS") {
    Named it;
    it.without_endpoint("redis-0");
    const auto warning = found(it, "NAME_NOT_IN_DNS");
    REQUIRE(warning);
    CHECK(warning->severity == Severity::warning);
    CHECK(warning->node == "redis-1");
    CHECK(warning->message == "redis-1 is configured as a replica of " + first +
                                  ", but no pod has this name in DNS: Service redis-headless has no ready endpoint "
                                  "for pod redis-0");
    CHECK(warning->hint == "kubectl get services,endpointslices -o wide -n default");

    Named gone;
    std::erase_if(gone.state.services,
                  [](const kube::Service& service) { return service.meta.name == "redis-headless"; });
    gone.view("redis-1").link_up = false;
    const auto critical = found(gone, "NAME_NOT_IN_DNS");
    REQUIRE(critical);
    CHECK(critical->severity == Severity::critical);
    CHECK(critical->message.ends_with("no Service redis-headless selects pod redis-0"));

    Named nobody;
    nobody.view("redis-1").master_host = "redis-7.redis-headless";
    CHECK(found(nobody, "NAME_NOT_IN_DNS")->message.ends_with("this instance has no pod redis-7"));
}

TEST_CASE("What cannot be known about a name is unknown, and only told where it matters") {
    for (const char* host : {"redis.example.org", "redis-0.redis-headless.other.svc", "redis"}) {
        CAPTURE(host);
        Named it;
        it.view("redis-1").master_host = host;
        CHECK(!found(it, "NAME_NOT_IN_DNS"));
        CHECK(!found(it, "CONDITION_UNKNOWN"));
        it.view("redis-1").link_up = false;
        CHECK(!found(it, "NAME_NOT_IN_DNS"));
        REQUIRE(found(it, "CONDITION_UNKNOWN"));
        CHECK(found(it, "CONDITION_UNKNOWN")->message.find("cannot check whether") != std::string::npos);
    }
    Named blind;
    blind.without_endpoint("redis-0");
    blind.state.services_known = false;
    CHECK(!found(blind, "NAME_NOT_IN_DNS"));
}

TEST_CASE("An AOF that the operator switched on after the start is not loaded") {
    HealthyInstance it;
    CHECK(!found(it, "AOF_NOT_LOADED", wishing({"appendonly yes"})));
    for (const char* name : {"redis-0", "redis-1", "redis-2"}) (*it.node(name).settings)["appendonly"] = "yes";
    CHECK(!found(it, "AOF_NOT_LOADED"));
    const auto by_config = found(it, "AOF_NOT_LOADED", wishing({"appendonly yes"}));
    REQUIRE(by_config);
    CHECK(by_config->severity == Severity::warning);
    CHECK(by_config->message ==
          "the AOF on redis-0, redis-1, redis-2 is not loaded on restart: AOF was enabled at run time (by "
          "customConfig), not in the operator's redis.conf, so a restart loads the last dump.rdb");
    CHECK(!found(it, "OPERATOR_CONFIG_DIFFERS", wishing({"appendonly yes"})));
    const auto against = found(it, "AOF_NOT_LOADED", wishing({"appendonly no"}));
    CHECK(against->message.find("(manually; the operator will disable it again)") != std::string::npos);
}

TEST_CASE("Settings that a RedisFailover wants, and that are not so") {
    HealthyInstance it;
    for (const char* name : {"redis-0", "redis-1", "redis-2"}) {
        (*it.node(name).settings)["maxmemory"] = "536870912";
        (*it.node(name).settings)["maxmemory-policy"] = "allkeys-lru";
    }
    const std::vector<std::string> wanted{"maxmemory 512mb", "maxmemory-policy allkeys-lru", "save \"900 1\"",
                                          "unheard-of yes"};
    CHECK(!found(it, "OPERATOR_CONFIG_DIFFERS", wishing(wanted)));
    (*it.node("redis-1").settings)["maxmemory"] = "0";
    const auto differs = found(it, "OPERATOR_CONFIG_DIFFERS", wishing(wanted));
    REQUIRE(differs);
    CHECK(differs->message.ends_with(": maxmemory is 0 on redis-1 instead of 512mb"));
    CHECK(differs->hint == "kubectl get redisfailovers -o yaml -n default");

    HealthyInstance watched(spotahome("cache", 2));
    Surroundings around = wishing({});
    around.wishes->sentinel_config = {"down-after-milliseconds 5000"};
    CHECK(!found(watched, "OPERATOR_CONFIG_DIFFERS", around));
    watched.state.sentinels[1].master->down_after_ms = 1'000;
    CHECK(found(watched, "OPERATOR_CONFIG_DIFFERS", around)
              ->message.find("down-after-milliseconds is 1000 on rfs-cache-5c-b instead of 5000") != std::string::npos);
}

TEST_CASE("A bootstrap node on another port than the pods' own") {
    const HealthyInstance it;
    Surroundings around = wishing({});
    CHECK(!found(it, "OPERATOR_BOOTSTRAP_PORT", around));
    around.wishes->bootstrap_port = "6379";
    CHECK(!found(it, "OPERATOR_BOOTSTRAP_PORT", around));
    around.wishes->bootstrap_port = "6380";
    const auto port = found(it, "OPERATOR_BOOTSTRAP_PORT", around);
    REQUIRE(port);
    CHECK(port->severity == Severity::critical);
    CHECK(port->message.starts_with("bootstrapNode has port 6380, but the pods have port 6379"));
}

TEST_CASE("A replica that is not heard for long") {
    HealthyInstance it;
    it.state.nodes[1].lag_seconds = 9;
    CHECK(!found(it, "REPLICA_LAGS"));
    it.state.nodes[1].lag_seconds = 12;
    const auto lags = found(it, "REPLICA_LAGS");
    REQUIRE(lags);
    CHECK(lags->severity == Severity::warning);
    CHECK(lags->node == "redis-1");
    CHECK(lags->message.starts_with(
        "the last acknowledgement from redis-1 reached the master 12 s ago, and it is 10B behind:"));
    it.state.nodes[1].lag_seconds = 30;
    CHECK(found(it, "REPLICA_LAGS")->severity == Severity::critical);
    it.view("redis-1").link_up = false;
    CHECK(!found(it, "REPLICA_LAGS"));
}

TEST_CASE("Why a pod does not come up, and who does not run beside it") {
    HealthyInstance it;
    kube::Pod pending = *it.state.pods[1];
    pending.phase = "Pending";
    it.state.pods[1] = &pending;
    pending.start.init = {{"setup-replication", "", 0}, {"later", "PodInitializing", {}}};
    CHECK(!found(it, "INIT_CONTAINER_FAILED"));

    pending.start.init[0] = {"setup-replication", "CrashLoopBackOff", 1};
    pending.start.unscheduled = "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.";
    const auto failed = found(it, "INIT_CONTAINER_FAILED");
    REQUIRE(failed);
    CHECK(failed->severity == Severity::critical);
    CHECK(failed->message ==
          "init container setup-replication of redis-1 failed (CrashLoopBackOff), exit code 1, so the remaining "
          "containers cannot start");
    CHECK(failed->hint == "kubectl logs redis-1 -c setup-replication --tail=50 -n default");
    CHECK(found(it, "POD_NOT_SCHEDULED")->message ==
          "pod redis-1 is not scheduled: 0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.");

    kube::Pod labelled = *it.state.pods[0];
    labelled.statuses = {{"redis", "", true, true, 0}, {"kubectl-shared", "ImagePullBackOff", false, false, 0}};
    it.state.pods[0] = &labelled;
    const auto sidecar = found(it, "SIDECAR_NOT_RUNNING");
    REQUIRE(sidecar);
    CHECK(sidecar->message ==
          "container kubectl-shared of redis-0 is not running (ImagePullBackOff): this container sets the role labels, "
          "so they are no longer updated when the master changes");
}
