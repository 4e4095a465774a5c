#include "base/text.h"
#include "failover/decision.h"
#include "kube/objects.h"
#include "model/isolation.h"
#include "promotion/checks/emergency_checks.h"
#include "promotion/switch_plan.h"
#include "recovery/replica_recovery.h"
#include "rules/causes.h"
#include "tests/unit/healthy_instance.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::failover;
using namespace redisctl::testing;

namespace {

using PodNames = std::vector<std::string>;

constexpr const char* lost_master = "redis-master-0";
constexpr const char* lost_master_host = "redis-master-0.redis-headless.default.svc.cluster.local";

PodNames both_replicas() {
    return {"redis-replicas-0", "redis-replicas-1"};
}

// Bitnami's chart with volumes, on three workers, of which the master's is NotReady.
fleet::Listed chart_on_workers() {
    fleet::Listed listed = bitnami_replication(2);
    int worker = 0;
    for (kube::Pod& one : listed.pods) {
        one.node = "n" + std::to_string(++worker);
        one.ready = false;
        one.meta.labels["controller-revision-hash"] = "redis-1";
        one.volumes = {{"data", "", {}, "", "data-" + one.meta.name}, {"health", "", {}, "health", ""}};
        kube::Container& redis = one.containers[0];
        redis.mounts = {{"data", "/data", ""}, {"health", "/health", ""}};
        if (one.meta.name == lost_master) continue;
        redis.env.push_back(env("UPSTREAM", lost_master_host));
        redis.probes = {{"liveness", "/health/master.sh", "", 6}};
    }
    listed.pods[0].readiness_withdrawn = rfc3339_now();
    listed.slices.clear();
    make_slices(listed);
    return listed;
}

fleet::Listed chart_in_back_off() {
    fleet::Listed listed = chart_on_workers();
    for (const size_t i : {1, 2}) listed.pods[i].statuses = {{"redis", "CrashLoopBackOff", false, false, 5}};
    return listed;
}

Error unreachable_kubelet() {
    Error error{ErrorCode::unreachable, "no port-forward", "error dialing backend", "kubectl logs", "PORT_REFUSED"};
    error.in_tunnel = true;
    return error;
}

// The replicas have restarted, and cannot resolve the master's name.
struct LostWorker : HealthyInstance {
    explicit LostWorker(fleet::Listed listed = chart_on_workers()) : HealthyInstance(std::move(listed)) {
        world.instance().scripts["health"] = {{{"master.sh", "#!/bin/sh\nredis-cli -h $UPSTREAM ping\n"}}};
        world.view(lost_master).replicas.clear();
        for (const std::string& name : both_replicas()) {
            world.view(name).master_host = lost_master_host;
            world.view(name).link_up = false;
            if (const auto& stopped = world.node(name).not_running) world.silence(name, *stopped);
        }
        renew();
    }

    kube::StatefulSet& replica_set() {
        kube::StatefulSet& set = state.kubernetes->workloads->front();
        set.meta.name = "redis-replicas";
        return set;
    }

    PodNames refusing_checks(const SwitchOptions& options = {}) const {
        const auto checks = emergency_checks(state, options, "redis-replicas-0");
        PodNames names;
        for (const Check& check : *checks)
            if (refuses(check)) names.push_back(check.name);
        return names;
    }

    Finding first_finding() const { return rules::summarize_findings(state).at(0); }
};

PodNames recreated_after(const std::function<void(fleet::Listed&)>& change) {
    fleet::Listed listed = chart_in_back_off();
    change(listed);
    LostWorker lost(std::move(listed));
    lost.silence(lost_master, unreachable_kubelet());
    lost.replica_set().replicas = 2;
    return recovery_without_master(lost.state).recreated;
}

fleet::Listed isolating_chart() {
    fleet::Listed listed = chart_on_workers();
    listed.pods[0].readiness_withdrawn.clear();
    listed.services[0].selector[model::admission_label] = "true";
    for (const size_t i : {1, 2}) listed.pods[i].meta.labels[model::admission_label] = "true";
    return listed;
}

// After an emergency failover, Helm has restored the probes, and the replicas have restarted.
struct IsolatedInitialMaster : LostWorker {
    IsolatedInitialMaster() : LostWorker(isolating_chart()) {
        replica_set().replicas = replica_set().updated_replicas = 2;
        replica_set().has_volume_claims = true;
        for (const std::string& name : both_replicas()) (*node(name).settings)["appendonly"] = "yes";
    }

    void begin_rollout() {
        replica_set().update_revision = "redis-2";
        replica_set().updated_replicas = 1;
    }

    ReplicaRecovery recovery() const { return recovery_for_isolated_master(state); }
};

}  // namespace

TEST_CASE("Probes that ping an isolated initial master are suspended before a repair") {
    IsolatedInitialMaster isolated;
    CHECK(isolated.recovery().suspended_probes.size() == 1);
    CHECK(isolated.recovery().awaited == both_replicas());
    CHECK(isolated.recovery().updated.empty());

    SUBCASE("a pod that is missing is awaited too") {
        isolated.replica_set().replicas = 3;
        CHECK(isolated.recovery().awaited.back() == "redis-replicas-2");
    }
    SUBCASE("a rollout is awaited, unless it would erase the data") {
        isolated.begin_rollout();
        CHECK(isolated.recovery().updated.at("redis-replicas-0") == "redis-2");
        isolated.replica_set().has_volume_claims = false;
        CHECK(isolated.recovery().steps.empty());
    }
    SUBCASE("a working master is not kept waiting, unless the rollout will replace it") {
        isolated.view("redis-replicas-0").role = redis::Role::master;
        CHECK(isolated.recovery().steps.empty());
        isolated.begin_rollout();
        CHECK(isolated.recovery().awaited == both_replicas());
    }
    SUBCASE("without the isolation, the probes pass") {
        CHECK(recovery_for_isolated_master(LostWorker().state).steps.empty());
    }
}

TEST_CASE("A pod's status shows when the control plane has withdrawn its readiness") {
    const auto withdrawn = [](const std::string& containers_ready, const std::string& reason) {
        const auto parsed = kube::parse_pod(
            R"({"kind":"Pod","status":{"conditions":[{"type":"ContainersReady","status":")" + containers_ready +
            R"("},{"type":"Ready","status":"False","lastTransitionTime":"T","reason":")" + reason + R"("}]}})");
        return parsed.value().readiness_withdrawn;
    };
    CHECK(withdrawn("True", "") == "T");
    CHECK(withdrawn("True", "ReadinessGatesNotReady").empty());
    CHECK(withdrawn("False", "ContainersNotReady").empty());
}

TEST_CASE("The first finding names the failed worker, and its hint fits the master's state") {
    LostWorker lost;
    CHECK(lost.first_finding().code == "WORKER_NOT_READY");
    CHECK(lost.first_finding().message.starts_with("Kubernetes node n1 "));
    CHECK(lost.first_finding().hint.starts_with("redisctl failover --from redis-master-0"));

    lost.silence(lost_master, unreachable_kubelet());
    CHECK(lost.first_finding().hint.starts_with("redisctl failover --accept-data-loss --failed redis-master-0"));
    for (const Finding& one : lost.state.findings)
        if (one.node == lost_master) CHECK(one.hint.find("logs") == std::string::npos);

    LostWorker nothing_runs(chart_in_back_off());
    nothing_runs.silence(lost_master, unreachable_kubelet());
    CHECK(nothing_runs.first_finding().hint_command == "failover");
}

TEST_CASE("The first finding says that the master was OOMKilled, or cannot be scheduled") {
    const auto first_message = [](const fleet::Listed& listed) {
        World world(listed);
        world.silence("redis-0", world.node("redis-0").not_running.value());
        for (const char* name : {"redis-1", "redis-2"}) world.view(name).link_up = false;
        return rules::summarize_findings(world.look()).at(0).message;
    };
    fleet::Listed listed = sb_replica();
    listed.pods[0].statuses = {{"redis", "CrashLoopBackOff", false, false, 3, "OOMKilled"}};
    CHECK(first_message(listed).starts_with("pod redis-0 was OOMKilled"));
    listed = sb_replica();
    listed.pods[0].phase = "Pending";
    listed.pods[0].start.unscheduled = "3 Insufficient memory";
    CHECK(first_message(listed).starts_with("pod redis-0 is not scheduled (3 Insufficient memory)"));
}

TEST_CASE("Neither an unreachable kubelet nor an unresolvable name proves that the master is down") {
    LostWorker lost;
    lost.silence(lost_master, unreachable_kubelet());
    CHECK(lost.refusing_checks() == PodNames{"witness-path"});
    CHECK(refuses(master_is_gone_checks(lost.state).back()));

    SwitchOptions options;
    SUBCASE("the user knows better") {
        options.overrides = {"witness-path"};
    }
    SUBCASE("another pod cannot connect to it") {
        lost.silence(lost_master);
    }
    SUBCASE("a replica tries its IP") {
        lost.view("redis-replicas-1").master_host = "10.0.2.0";
    }
    SUBCASE("a link broke together with the worker") {
        lost.view("redis-replicas-1").link_down_seconds = 5;
    }
    CHECK(lost.refusing_checks(options).empty());
}

TEST_CASE("A link that broke long after the kubelet is no evidence") {
    LostWorker lost;
    lost.silence(lost_master, unreachable_kubelet());
    lost.node(lost_master).worker.since = "2020-01-01T00:00:00Z";
    lost.view("redis-replicas-1").link_down_seconds = 5;
    CHECK(lost.refusing_checks() == PodNames{"witness-path"});
}

TEST_CASE("The old pod is not deleted behind an unreachable kubelet, although its worker is still Ready") {
    LostWorker lost;
    lost.silence(lost_master);
    lost.node(lost_master).worker = {false, false, "", true};
    SwitchOptions options;
    options.delete_old_pod = true;
    CHECK(lost.refusing_checks(options) == PodNames{"old-pod"});
}

TEST_CASE("A replica in a restart back-off is recreated only if it comes back with its data") {
    const PodNames only_first{"redis-replicas-0"};
    CHECK(recreated_after([](fleet::Listed&) {}) == both_replicas());
    CHECK(recreated_after([](fleet::Listed& listed) { listed.pods[2].volumes[0].pvc.clear(); }) == only_first);
    CHECK(recreated_after([](fleet::Listed& listed) {
              listed.pods[2].meta.labels["controller-revision-hash"] = "outdated";
          }) == only_first);
    // The StatefulSet would wait for the first replica for ever.
    CHECK(recreated_after([](fleet::Listed& listed) { listed.pods[1].readiness_withdrawn = rfc3339_now(); }).empty());
}

TEST_CASE("A PVC that does not hold the data directory does not make a replica safe to recreate") {
    const PodNames only_first{"redis-replicas-0"};
    CHECK(recreated_after([](fleet::Listed& listed) { listed.pods[2].containers[0].mounts[0].path = "/logs"; }) ==
          only_first);
    const auto with_directory = [](const std::string& directory, const std::string& mount) {
        return recreated_after([&](fleet::Listed& listed) {
            kube::Container& redis = listed.pods[2].containers[0];
            redis.args.insert(redis.args.end(), {"--dir", directory});
            redis.mounts[0].path = mount;
        });
    };
    CHECK(with_directory("/var/lib/redis", "/data") == only_first);
    CHECK(with_directory("/var/lib/redis", "/var/lib/redis") == both_replicas());
}

TEST_CASE("A replica is recreated only if the pods before it will be Ready") {
    const PodNames only_second{"redis-replicas-1"};
    const auto with_running_first = [](bool is_ready, const std::string& dependent_probe) {
        return recreated_after([&](fleet::Listed& listed) {
            listed.pods[1] = chart_on_workers().pods[1];
            listed.pods[1].ready = is_ready;
            listed.pods[1].containers[0].probes[0].kind = dependent_probe;
        });
    };
    CHECK(with_running_first(true, "liveness") == only_second);
    CHECK(with_running_first(false, "readiness") == only_second);
    CHECK(with_running_first(false, "liveness").empty());
}

TEST_CASE("The ordinals of a StatefulSet need not start at 0") {
    fleet::Listed listed = chart_in_back_off();
    listed.pods[1].meta.name = "redis-replicas-2";
    HealthyInstance chart(std::move(listed));
    chart.world.instance().scripts["health"] = {{{"master.sh", "#!/bin/sh\nredis-cli -h $UPSTREAM ping\n"}}};
    const PodNames replicas{"redis-replicas-1", "redis-replicas-2"};
    for (const std::string& name : replicas) chart.world.silence(name, *chart.world.node(name).not_running);
    chart.renew();
    chart.silence(lost_master, unreachable_kubelet());
    kube::StatefulSet& set = chart.state.kubernetes->workloads->front();
    set.meta.name = "redis-replicas";
    set.replicas = 2;
    CHECK(recovery_without_master(chart.state).recreated == replicas);
    set.replicas = 3;  // the missing pod may be redis-replicas-0
    CHECK(recovery_without_master(chart.state).recreated.empty());
}

TEST_CASE("An emergency plan names a stopped replica whose writes it cannot save") {
    fleet::Listed listed = chart_in_back_off();
    listed.pods[1] = chart_on_workers().pods[1];
    LostWorker lost(std::move(listed));
    lost.silence(lost_master, unreachable_kubelet());
    const Plan plan = plan_switch(lost.state, {}, "redis-replicas-0");
    const auto warns = [](const std::string& note) { return note.starts_with("redis-replicas-1 is stopped"); };
    CHECK(std::ranges::count_if(plan.notes, warns) == 1);
}

TEST_CASE("A stranded master gets its replicas back before it hands over, but only once") {
    const LostWorker lost;
    SwitchRequest request;
    request.options.accept_data_loss = true;
    request.options.failed = lost_master;
    SwitchProgress progress;
    const ReplicaRecovery recovery =
        std::get<decision::RecoverReplicas>(decide(lost.state, request, progress).value()).recovery;
    CHECK(recovery.repointed == both_replicas());
    CHECK(recovery.suspended_probes.size() == 1);
    CHECK(recovery.recreated.empty());

    progress.recovery_steps = recovery.steps;
    CHECK(std::holds_alternative<decision::Refuse>(decide(lost.state, request, progress).value()));
}

TEST_CASE("Probes are suspended before an emergency failover is planned, unless the master is known to run") {
    LostWorker lost;
    lost.silence(lost_master);
    SwitchRequest request;
    request.options.accept_data_loss = true;
    const auto recovers = [&] {
        return std::holds_alternative<decision::RecoverReplicas>(decide(lost.state, request, {}).value());
    };
    CHECK(recovers());
    lost.view("redis-replicas-0").link_up = true;
    CHECK_FALSE(recovers());
}

TEST_CASE("Replicas that are killed after their pods were listed are waited for") {
    fleet::Listed listed = chart_on_workers();
    for (kube::Pod& one : listed.pods) one.ready = true;
    LostWorker lost(std::move(listed));
    lost.silence(lost_master);
    for (const std::string& name : both_replicas())
        lost.silence(name, {ErrorCode::unreachable, "port 6379", "connection refused", "", "PORT_REFUSED"});
    CHECK(recovery_without_master(lost.state).awaited == both_replicas());
}

TEST_CASE("A sandbox is suspected only if every port-forward is refused") {
    const auto suggests_direct = [](const char* cause) {
        fleet::Listed listed = chart_on_workers();
        for (kube::Pod& one : listed.pods) one.ready = true;
        LostWorker lost(std::move(listed));
        for (const char* name : {lost_master, "redis-replicas-0", "redis-replicas-1"})
            lost.silence(name, {ErrorCode::unreachable, "port 6379", cause, "", "PORT_REFUSED"});
        return std::ranges::any_of(lost.state.findings,
                                   [](const Finding& finding) { return finding.hint.contains("--via direct"); });
    };
    CHECK(suggests_direct("connect: connection refused"));
    CHECK_FALSE(suggests_direct("read: connection reset by peer"));
}

TEST_CASE("--failed names the master after its pod is gone") {
    LostWorker lost;
    lost.state.nodes.erase(lost.state.nodes.begin());
    model::rejoin(lost.state);
    SwitchRequest request;
    request.options.failed = lost_master;
    CHECK(std::holds_alternative<decision::Execute>(decide(lost.state, request, {}).value()));
    request.options.failed = "redis-master";
    CHECK(std::get<decision::Refuse>(decide(lost.state, request, {}).value()).why.reason == "OTHER_MASTER");
}

TEST_CASE("Beside a live master, --failed accepts only a name that a pod of the instance can have") {
    const auto decision_for = [](fleet::Listed listed, const char* failed) {
        SwitchRequest request;
        request.options.failed = failed;
        return decide(HealthyInstance(std::move(listed)).state, request, {});
    };
    for (const char* typo : {"redsi-1", "redis-x", "redis"})
        CHECK(decision_for(sb_replica(), typo).error().code == ErrorCode::not_found);
    for (const char* gone : {"redis-1", "redis-3", "10.0.1.9:6379", "redis-master-0"})
        CHECK(std::holds_alternative<decision::NothingToDo>(decision_for(sb_replica(), gone).value()));
}

TEST_CASE("Beside a failed worker, heal is the first hint only if it has a route to move") {
    const auto first_command = [](const char* label_of_replica) {
        fleet::Listed listed = spotahome("cache", 3);
        listed.pods[0].meta.labels["redisfailovers-role"] = "slave";
        listed.pods[2].meta.labels["redisfailovers-role"] = label_of_replica;
        listed.services.back().meta.owners = {{"RedisFailover", "cache", true}};
        listed.pods[2].node = "n3";
        listed.pods[2].ready = false;
        listed.pods[2].readiness_withdrawn = rfc3339_now();
        listed.slices.clear();
        make_slices(listed);
        World world(listed);
        world.instance().owner_selectors["rfr-cache"] = {};
        world.silence("rfr-cache-2", unreachable_kubelet());
        world.sentinel(2).masters.front().host = "127.0.0.1";
        const InstanceState state = world.look();
        const auto finding = std::ranges::find(state.findings, "WORKER_NOT_READY", &Finding::code);
        REQUIRE(finding != state.findings.end());
        return finding->hint_command;
    };
    CHECK(first_command("master") == "heal");
    CHECK(first_command("slave") == "label sync");
}
