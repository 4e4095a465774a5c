#include "promotion/checks/pre_checks.h"
#include "tests/unit/healthy_instance.h"

#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::failover;
using namespace redisctl::testing;

namespace {

std::vector<Check> checks_of(const InstanceState& state, const SwitchOptions& options = {},
                             const std::string& target = "redis-1") {
    const auto checks = pre_checks(state, options, target);
    REQUIRE(checks);
    return *checks;
}

std::vector<std::string> refusals(const std::vector<Check>& checks) {
    std::vector<std::string> names;
    for (const Check& check : checks)
        if (refuses(check)) names.push_back(check.name);
    return names;
}

Error denied(const std::string& what) {
    return {ErrorCode::forbidden, "the node does not allow this user to run " + what, {}, {}, "NOPERM"};
}

struct Case {
    const char* check;
    std::function<void(HealthyInstance&)> spoil;
    const char* expected;  // "verdict: value"
    const char* node = "";
};

void run(const std::vector<Case>& cases) {
    for (const Case& one : cases) {
        HealthyInstance world;
        one.spoil(world);
        CAPTURE(one.expected);
        CHECK(verdict(checks_of(world.state), one.check, one.node) == one.expected);
    }
}

}  // namespace

TEST_CASE("Nothing stands in the way of a switch between healthy nodes") {
    HealthyInstance world;
    CHECK(world.state.masters.current == "redis-0");
    const auto checks = checks_of(world.state);
    for (const Check& check : checks) {
        CAPTURE(check.name);
        CAPTURE(check.value);
        CHECK(check.verdict == Verdict::ok);
        CHECK(check.hint.empty());
        CHECK_FALSE(check.overridden);
        CHECK_FALSE(check.limit.empty());
    }
}

TEST_CASE("Each check has one name and stands there whether it is good or bad") {
    HealthyInstance world;
    std::vector<std::string> names;
    for (const Check& check : checks_of(world.state))
        if (names.empty() || names.back() != check.name) names.push_back(check.name);
    const std::vector<std::string> expected = {"one-master",
                                               "master-role",
                                               "master-process",
                                               "target-process",
                                               "master-loading",
                                               "modules",
                                               "engine",
                                               "background-save",
                                               "last-save",
                                               "latency",
                                               "failover-state",
                                               "shutdown",
                                               "master-read-only",
                                               "target-follows",
                                               "target-link",
                                               "target-sync",
                                               "target-loading",
                                               "target-announced",
                                               "target-online",
                                               "offset-gap",
                                               "target-read-only",
                                               "target-priority",
                                               "backlog",
                                               "version",
                                               "reverse-login",
                                               "rollback-login",
                                               "tls-replication",
                                               "maxmemory",
                                               "maxmemory-policy",
                                               "persistence",
                                               "backlog-size",
                                               "maxclients",
                                               "min-replicas",
                                               "settings",
                                               "data",
                                               "replication-errors",
                                               "features",
                                               "users",
                                               "commands",
                                               "other-nodes",
                                               "other-redisctl",
                                               "sentinels",
                                               "cluster-mode",
                                               "pod",
                                               "terminating",
                                               "rollout",
                                               "k8s-node",
                                               "disruption-budget",
                                               "drift",
                                               "lock",
                                               "permissions",
                                               "credentials"};
    CHECK(names == expected);
}

TEST_CASE("The master: its state, its disk, its answers") {
    run({
        {"one-master",
         [](auto& w) {
             w.world.promote("redis-2");
             w.renew();
         },
         "block: several nodes could be the master: redis-0, redis-2"},
        {"master-role", [](auto& w) { w.silence("redis-0"); },
         "unknown: unknown: CONNECT_TIMEOUT: no connection in time"},
        {"master-process", [](auto& w) { w.view("redis-0").run_id = "restarted"; }, "block: run id restarte"},
        {"target-process", [](auto& w) { w.view("redis-1").run_id.clear(); },
         "unknown: unknown: the server does not report its run id"},
        {"master-loading", [](auto& w) { w.view("redis-0").loading = true; }, "block: loading"},
        {"master-loading", [](auto& w) { w.view("redis-0").loading.reset(); }, "unknown: unknown: not reported"},
        {"background-save", [](auto& w) { w.node("redis-0").info["rdb_bgsave_in_progress"] = "1"; },
         "warn: a snapshot is being saved"},
        {"background-save", [](auto& w) { w.node("redis-0").info["aof_rewrite_in_progress"] = "1"; },
         "warn: the AOF is being rewritten"},
        {"background-save", [](auto& w) { w.node("redis-0").info.clear(); },
         "warn: unknown: not reported by INFO persistence"},
        {"last-save", [](auto& w) { w.node("redis-0").info["rdb_last_bgsave_status"] = "err"; },
         "warn: snapshot err, AOF ok"},
        {"last-save", [](auto& w) { w.node("redis-0").info.erase("aof_last_write_status"); },
         "warn: unknown: not reported by INFO persistence"},
        {"failover-state", [](auto& w) { w.view("redis-0").failover_state = "waiting-for-sync"; },
         "block: waiting-for-sync"},
        {"failover-state", [](auto& w) { w.view("redis-0").failover_state.clear(); },
         "unknown: unknown: not reported by INFO replication"},
        {"failover-state",
         [](auto& w) {
             w.view("redis-0").failover_state.clear();
             w.view("redis-0").version = "6.0.16";
         },
         "ok: none (FAILOVER was added in 6.2)"},
        {"shutdown", [](auto& w) { w.node("redis-0").info["shutdown_in_milliseconds"] = "9000"; },
         "block: shuts down within 9000ms"},
        {"master-read-only", [](auto& w) { (*w.node("redis-0").settings)["replica-read-only"] = "no"; },
         "block: writable"},
        {"latency", [](auto& w) { w.node("redis-0").latency->p95 = Micros(50'200); },
         "warn: 50.1ms above the network latency of 0.1ms (p95 of 20 PINGs)"},
        {"latency", [](auto& w) { w.node("redis-0").latency->p95 = Micros(50'100); },
         "ok: 50.0ms above the network latency of 0.1ms (p95 of 20 PINGs)"},
        {"latency", [](auto& w) { w.node("redis-0").latency.reset(); }, "warn: unknown: no reply to PING"},
        {"modules",
         [](auto& w) {
             *w.node("redis-0").writing_modules = {"search", "ReJSON"};
         },
         "warn: search, ReJSON"},
        {"modules", [](auto& w) { w.node("redis-0").writing_modules = fail(denied("MODULE LIST")); },
         "warn: unknown: NOPERM: the node does not allow this user to run MODULE LIST"},
        {"engine", [](auto& w) { *w.node("redis-0").writing_modules = {"search"}; },
         "ok: fenced: redis-0 has modules that may write in the background: search"},
        {"engine", [](auto& w) { w.view("redis-1").version = "6.0.16"; },
         "ok: fenced: redis-1 has version 6.0.16, but FAILOVER needs 6.2"},
        {"engine", [](auto& w) { w.node("redis-0").abilities["failover"] = model::Ability::denied; },
         "ok: fenced: redis-0 does not allow FAILOVER for user default"},
    });
}

TEST_CASE("The way to a node does not count as its latency") {
    HealthyInstance world;
    for (const char* name : {"redis-0", "redis-1", "redis-2"})
        world.node(name).latency = model::Latency{20, Micros(80'000), Micros(90'000)};
    CHECK(verdict(checks_of(world.state), "latency") ==
          "ok: 10.0ms above the network latency of 80.0ms (p95 of 20 PINGs)");
    world.node("redis-0").latency = model::Latency{20, Micros(140'000), Micros(150'000)};
    CHECK(verdict(checks_of(world.state), "latency") ==
          "warn: 70.0ms above the network latency of 80.0ms (p95 of 20 PINGs)");
}

TEST_CASE("An engine that was asked for and cannot be used blocks") {
    HealthyInstance world;
    *world.node("redis-0").writing_modules = {"search"};
    SwitchOptions options;
    options.engine = "failover-command";
    auto checks = checks_of(world.state, options);
    CHECK(verdict(checks, "modules") == "block: search");
    CHECK(verdict(checks, "engine") == "block: fenced: redis-0 has modules that may write in the background: search");
    options.overrides = {"modules"};
    checks = checks_of(world.state, options);
    CHECK(verdict(checks, "modules") == "warn: search");
    CHECK(verdict(checks, "engine") == "ok: failover-command");
    CHECK(refusals(checks).empty());
}

TEST_CASE("--from guards against a switch that was meant for another master") {
    HealthyInstance world;
    SwitchOptions options;
    options.from = "redis-2";
    CHECK(refusals(checks_of(world.state, options)) == std::vector<std::string>{"from"});
    options.from = "redis-0";
    CHECK(refusals(checks_of(world.state, options)).empty());
}

TEST_CASE("The target: a replica of exactly this master, with all that it has") {
    run({
        {"target-follows", [](auto& w) { w.view("redis-1").replid = history_b; },
         "block: its replication ID is bbbbbbbb, but the master's is aaaaaaaa"},
        {"target-follows", [](auto& w) { w.view("redis-1").replid.clear(); },
         "unknown: unknown: a server does not report its replication id"},
        {"target-follows",
         [](auto& w) {
             w.world.follow("redis-1", "redis-2");
             w.renew();
         },
         "block: it replicates from redis-2, which is a replica itself"},
        {"target-follows", [](auto& w) { w.silence("redis-1"); },
         "unknown: unknown: CONNECT_TIMEOUT: no connection in time"},
        {"target-link",
         [](auto& w) {
             w.view("redis-1").link_up = false;
             w.view("redis-1").link_down_seconds = 7;
         },
         "block: down for 7s"},
        {"target-link", [](auto& w) { w.view("redis-1").link_up.reset(); }, "unknown: unknown: not reported"},
        {"target-sync", [](auto& w) { w.view("redis-1").is_resyncing = true; }, "block: running"},
        {"target-loading", [](auto& w) { w.view("redis-1").loading = true; }, "block: loading"},
        {"target-announced", [](auto&) {}, "ok: 10.0.1.1:6379"},
        {"target-announced", [](auto& w) { w.view("redis-0").replicas.erase(w.view("redis-0").replicas.begin()); },
         "block: this node cannot be identified in the master's replica list"},
        {"target-online",
         [](auto& w) {
             w.view("redis-0").replicas[0].state = "wait_bgsave";
             w.view("redis-0").replicas[0].lag_seconds.reset();
         },
         "block: wait_bgsave"},
        {"target-online", [](auto& w) { w.view("redis-0").replicas[0].lag_seconds = 3; },
         "block: online, last ACK 3 s ago"},
        {"target-online", [](auto& w) { w.silence("redis-0"); },
         "unknown: unknown: CONNECT_TIMEOUT: no connection in time"},
        {"target-read-only", [](auto& w) { w.view("redis-1").read_only = false; }, "block: writable"},
        {"target-priority", [](auto& w) { w.view("redis-1").priority = 0; }, "block: 0"},
        {"target-priority", [](auto& w) { w.view("redis-1").priority.reset(); }, "unknown: unknown: not reported"},
        {"backlog", [](auto& w) { w.view("redis-1").backlog_active = false; }, "block: not active"},
    });
}

TEST_CASE("The offset gap may be large or growing, not both under a mebibyte and shrinking") {
    const auto gap = [](int64_t earlier, int64_t later) {
        return [=](HealthyInstance& w) {
            w.node("redis-0").earlier->offset = w.node("redis-0").later->offset = 10'000'000;
            w.node("redis-1").earlier->offset = 10'000'000 - earlier;
            w.node("redis-1").later->offset = 10'000'000 - later;
        };
    };
    run({
        {"offset-gap", gap(0, 0), "ok: 0B"},
        {"offset-gap", gap(0, 60'000), "ok: 58.6KiB"},
        {"offset-gap", gap(100'000, 200'000), "warn: 195.3KiB, was 97.7KiB"},
        {"offset-gap", gap(300'000, 200'000), "ok: 195.3KiB"},
        {"offset-gap", gap(3'000'000, 1'048'576), "block: 1MiB"},
        {"offset-gap", gap(3'000'000, 1'048'575), "ok: 1MiB"},
        {"offset-gap", [](auto& w) { w.node("redis-1").later.reset(); },
         "unknown: unknown: the offsets cannot be compared"},
        {"offset-gap", [](auto& w) { w.view("redis-1").replid = history_b; },
         "unknown: unknown: the offsets cannot be compared"},
    });
}

TEST_CASE("The pair: what the new master must be able to do as well as the old one") {
    const Error wrong{ErrorCode::unauthenticated, "the node rejected the password", {}, {}, "WRONGPASS"};
    const Error lost{ErrorCode::timeout, "no answer", {}, {}, {}};
    run({
        {"version", [](auto& w) { w.view("redis-1").version = "6.2.14"; }, "block: redis 6.2.14 after redis 7.0.15"},
        {"version", [](auto& w) { w.view("redis-1").version = "7.2.0"; }, "warn: redis 7.2.0 after redis 7.0.15"},
        {"version", [](auto& w) { w.view("redis-1").version = "?"; },
         "unknown: unknown: a server does not report its version"},
        {"version",
         [](auto& w) {
             w.view("redis-1").server = "valkey";
             w.view("redis-1").version = "8.1.3";
             w.node("redis-1").info["redis_version"] = "7.2.4";
         },
         "warn: valkey 8.1.3 after redis 7.0.15"},
        {"version",
         [](auto& w) {
             for (auto* n : {"redis-0", "redis-1"}) w.view(n).server = "valkey";
             w.view("redis-0").version = "8.1.3";
             w.view("redis-1").version = "8.0.1";
         },
         "block: valkey 8.0.1 after valkey 8.1.3"},
        {"reverse-login", [&](auto& w) { w.node("redis-1").admits_master = fail(wrong); },
         "block: WRONGPASS: the node rejected the password"},
        {"reverse-login", [&](auto& w) { w.node("redis-1").admits_master = fail(lost); },
         "unknown: unknown: no answer"},
        {"reverse-login", [](auto& w) { w.node("redis-1").admits_master.reset(); }, "unknown: unknown: not tried"},
        {"rollback-login", [&](auto& w) { w.node("redis-1").admitted_by_master = fail(wrong); },
         "block: WRONGPASS: the node rejected the password"},
        {"tls-replication", [](auto& w) { (*w.node("redis-0").settings)["tls-replication"] = "yes"; },
         "block: no, but the master has yes"},
        {"tls-replication", [](auto& w) { (*w.node("redis-1").settings)["tls-replication"] = "yes"; },
         "ok: yes (the master will also be set to yes)"},
        {"tls-replication", [](auto& w) { w.node("redis-0").settings->erase("tls-replication"); }, "ok: no"},
        {"config", [](auto& w) { w.node("redis-0").settings = fail(denied("CONFIG GET")); },
         "warn: unknown: NOPERM: the node does not allow this user to run CONFIG GET"},
        {"maxmemory", [](auto& w) { (*w.node("redis-1").settings)["maxmemory"] = "999999"; },
         "block: limit 976.6KiB, the master uses 976.6KiB"},
        {"maxmemory", [](auto& w) { (*w.node("redis-1").settings)["maxmemory"] = "2000000"; },
         "warn: limit 1.9MiB, the master uses 976.6KiB"},
        {"maxmemory",
         [](auto& w) {
             for (auto* n : {"redis-0", "redis-1"}) (*w.node(n).settings)["maxmemory"] = "2000000";
         },
         "ok: limit 1.9MiB, the master uses 976.6KiB"},
        {"maxmemory",
         [](auto& w) {
             for (auto* n : {"redis-0", "redis-1"}) (*w.node(n).settings)["maxmemory"] = "999999";
         },
         "ok: limit 976.6KiB, the master uses 976.6KiB"},
        {"maxmemory-policy",
         [](auto& w) {
             (*w.node("redis-1").settings)["maxmemory"] = "1000001";
             (*w.node("redis-1").settings)["maxmemory-policy"] = "allkeys-lru";
         },
         "block: maxmemory-policy noeviction → allkeys-lru"},
        {"maxmemory", [](auto& w) { w.node("redis-1").settings->erase("maxmemory"); },
         "unknown: unknown: the server has no setting maxmemory"},
        {"maxmemory-policy", [](auto& w) { (*w.node("redis-1").settings)["maxmemory-policy"] = "allkeys-lru"; },
         "warn: maxmemory-policy noeviction → allkeys-lru"},
        {"persistence",
         [](auto& w) {
             (*w.node("redis-1").settings)["save"] = "3600 1";
             (*w.node("redis-1").settings)["appendonly"] = "yes";
         },
         "warn: appendonly no → yes; save (empty) → 3600 1"},
        {"persistence", [](auto& w) { (*w.node("redis-0").settings)["appendonly"] = "yes"; },
         "block: redis-1 saves nothing to disk, so its restart would erase the data"},
        {"backlog-size", [](auto& w) { w.node("redis-0").later->offset += 60'000; }, "warn: 1MiB, writes 195.3KiB/s"},
        {"backlog-size", [](auto& w) { w.node("redis-0").later->offset += 30'000; }, "ok: 1MiB, writes 97.7KiB/s"},
        {"backlog-size", [](auto& w) { w.node("redis-0").later.reset(); },
         "warn: unknown: the write rate could not be measured"},
        {"maxclients", [](auto& w) { (*w.node("redis-1").settings)["maxclients"] = "41"; },
         "block: 41; the master has 10 clients"},
        {"maxclients", [](auto& w) { (*w.node("redis-1").settings)["maxclients"] = "42"; },
         "ok: 42; the master has 10 clients"},
        {"min-replicas", [](auto& w) { (*w.node("redis-1").settings)["min-replicas-to-write"] = "3"; },
         "block: 3 required, 2 remaining"},
        {"min-replicas", [](auto& w) { (*w.node("redis-1").settings)["min-replicas-to-write"] = "2"; },
         "ok: 2 required, 2 remaining"},
        {"settings", [](auto& w) { (*w.node("redis-1").settings)["timeout"] = "300"; }, "warn: timeout 0 → 300"},
        {"config", [](auto& w) { w.node("redis-1").settings = fail(denied("CONFIG GET")); },
         "warn: unknown: NOPERM: the node does not allow this user to run CONFIG GET"},
    });
}

TEST_CASE("The surroundings: who else is at work, and what our user may do") {
    run({
        {"commands", [](auto& w) { w.node("redis-0").abilities["client|kill"] = model::Ability::missing; },
         "block: renamed or disabled: client|kill", "redis-0"},
        {"commands",
         [](auto& w) {
             w.node("redis-1").own_user = "ops";
             w.node("redis-1").abilities["wait"] = model::Ability::denied;
         },
         "block: not allowed for ops: wait", "redis-1"},
        {"commands", [](auto& w) { w.node("redis-2").abilities.clear(); },
         "unknown: unknown: the server does not report replicaof", "redis-2"},
        // Not needed as long as FAILOVER can be used.
        {"commands", [](auto& w) { w.node("redis-0").abilities["config|set"] = model::Ability::denied; }, "ok: all",
         "redis-0"},
        {"commands",
         [](auto& w) {
             w.node("redis-0").abilities["config|set"] = w.node("redis-0").abilities["failover"] =
                 model::Ability::denied;
         },
         "block: not allowed for default: config|set", "redis-0"},
        {"other-nodes", [](auto& w) { w.node("redis-2").view = fail(ErrorCode::timeout, "hangs"); },
         "warn: redis-2: hangs"},
        {"other-nodes",
         [](auto& w) {
             w.silence("redis-2");
             w.view("redis-0").replicas.resize(1);
         },
         "block: redis-2: no connection in time"},
        {"other-redisctl", [](auto& w) { w.node("redis-2").connections->operations = {"redisctl:0123456789ab"}; },
         "block: redisctl:0123456789ab"},
        {"other-redisctl", [](auto& w) { w.node("redis-2").connections = fail(denied("CLIENT LIST")); },
         "unknown: unknown: redis-2: NOPERM: the node does not allow this user to run CLIENT LIST"},
        {"sentinels", [](auto& w) { w.node("redis-0").connections->sentinels = {"sentinel-1-cmd"}; },
         "block: sentinel-1-cmd"},
        {"sentinels", [](auto& w) { w.node("redis-0").connections->listeners = 3; },
         "block: 3 hello subscribers on redis-0"},
        {"sentinels", [](auto& w) { w.state.system = "spotahome"; }, "block: Spotahome"},
        {"cluster-mode", [](auto& w) { w.view("redis-0").mode = "cluster"; }, "block: redis-0"},
        {"cluster-mode", [](auto& w) { w.node("redis-2").info["cluster_enabled"] = "1"; }, "block: redis-2"},
    });
}

TEST_CASE("Kubernetes: pods, roll-outs, machines, rights") {
    const Error forbidden{ErrorCode::forbidden, "we may not get nodes", {}, "let an administrator add a rule", {}};
    run({
        {"pod", [](auto& w) { const_cast<kube::Pod*>(w.state.pods[1])->ready = false; }, "block: Running, not Ready",
         "redis-1"},
        {"pod", [](auto& w) { w.state.pods.clear(); }, "unknown: unknown: it has no pod", "redis-0"},
        {"pod", [](auto& w) { const_cast<kube::Pod*>(w.state.pods[0])->ready = false; }, "warn: Running, not Ready",
         "redis-0"},
        {"terminating", [](auto& w) { w.node("redis-2").terminating = true; }, "warn: redis-2"},
        {"terminating",
         [](auto& w) {
             w.world.view("redis-0").replicas.pop_back();
             w.silence("redis-2");
             w.node("redis-2").terminating = true;
         },
         "block: redis-2"},
        {"rollout", [](auto& w) { w.state.kubernetes->workloads->front().ready_replicas = 2; }, "ok: none"},
        {"rollout", [](auto& w) { w.state.kubernetes->workloads->front().generation = 2; },
         "block: redis: its controller has not observed the latest change yet"},
        {"rollout",
         [](auto& w) {
             auto& set = w.state.kubernetes->workloads->front();
             set.update_revision = "redis-2";
             set.updated_replicas = 1;
         },
         "block: redis: 1 of 3 pods updated, 3 ready"},
        {"rollout", [&](auto& w) { w.state.kubernetes->workloads = fail(forbidden); },
         "unknown: unknown: we may not get nodes"},
        {"k8s-node", [](auto& w) { w.state.kubernetes->k8s_nodes.at("n1")->unschedulable = true; },
         "block: n1: cordoned"},
        {"k8s-node",
         [](auto& w) {
             auto& n = *w.state.kubernetes->k8s_nodes.at("n1");
             n.ready = "Unknown";
             n.taints = {{"a", "", "NoSchedule"}, {"b", "", "NoExecute"}};
         },
         "block: n1: not Ready, taint b:NoExecute"},
        {"k8s-node", [&](auto& w) { w.state.kubernetes->k8s_nodes.at("n1") = fail(forbidden); },
         "warn: unknown: we may not get nodes"},
        {"k8s-node", [](auto& w) { w.state.kubernetes->k8s_nodes.clear(); },
         "unknown: unknown: the pod is not scheduled to a Kubernetes node"},
        {"disruption-budget",
         [](auto& w) {
             kube::DisruptionBudget b;
             b.meta.name = "redis";
             b.current_healthy = 2;
             b.desired_healthy = 3;
             w.state.kubernetes->budgets->push_back(b);
         },
         "warn: redis: 2 of 3 healthy, 0 more may be disrupted"},
        {"disruption-budget", [&](auto& w) { w.state.kubernetes->budgets = fail(forbidden); },
         "warn: unknown: we may not get nodes"},
        // Older than the truth: the master is at home.
        {"drift",
         [](auto& w) { w.state.services[0].meta.annotations["redisctl.io/drift"] = "redis-2 instead of redis-0"; },
         "ok: the master is on the chart's initial master pod"},
        {"lock", [](auto& w) { w.state.kubernetes->lock_holder = "me@there/1/x"; }, "block: held by me@there/1/x"},
        {"lock", [&](auto& w) { w.state.kubernetes->lock_holder = fail(forbidden); },
         "unknown: unknown: we may not get nodes"},
        {"permissions", [](auto& w) { w.state.kubernetes->reviews[0].permission = kube::Permission::denied; },
         "block: denied: patch services redis"},
        {"permissions",
         [](auto& w) {
             w.state.kubernetes->reviews[0].permission = kube::Permission::unknown;
             w.state.kubernetes->reviews[0].reason = "timeout";
         },
         "unknown: unknown: patch services (timeout)"},
        {"credentials", [](auto& w) { w.state.kubernetes->credential_seconds = 299; }, "block: valid for 299s"},
        {"credentials", [](auto& w) { w.state.kubernetes->credential_seconds = 300; }, "ok: valid for 300s"},
    });
}

TEST_CASE("A master that is away from home may be switched back without being asked twice") {
    HealthyInstance world;
    world.world.promote("redis-1");
    world.world.follow("redis-0", "redis-1");
    world.world.follow("redis-2", "redis-1");
    world.renew();
    world.state.services[0].meta.annotations["redisctl.io/drift"] = "redis-1 instead of redis-0";
    CHECK(world.state.masters.current == "redis-1");
    CHECK(verdict(checks_of(world.state, {}, "redis-0"), "drift") == "ok: redis-1 instead of redis-0");
    CHECK(verdict(checks_of(world.state, {}, "redis-2"), "drift") == "block: redis-1 instead of redis-0");
}

TEST_CASE("A denied permission comes with the rule to add") {
    HealthyInstance world;
    world.state.kubernetes->reviews[0].permission = kube::Permission::denied;
    for (const Check& check : checks_of(world.state)) {
        if (check.name == "permissions")
            CHECK(check.hint ==
                  "bind the Role redisctl-switch of rbac.yaml, or "
                  "add to the Role: {apiGroups: [\"\"], resources: [services], verbs: [patch]}\n"
                  "if the Role has resourceNames, add only redis to them (redisServices in redisctl's chart)");
    }
}

TEST_CASE("Without Kubernetes nothing is said of it") {
    HealthyInstance world(std::vector<net::HostPort>{{"127.0.0.1", 7001}, {"127.0.0.1", 7002}});
    const auto checks = checks_of(world.state, {}, "127.0.0.1:7002");
    CHECK(refusals(checks).empty());
    CHECK_THROWS(verdict(checks, "rollout"));
    CHECK(verdict(checks, "target-announced") == "ok: 127.0.0.1:7002");
}

TEST_CASE("Only a refused login is blamed on the password") {
    const auto hint_after = [](ErrorCode code) {
        HealthyInstance world;
        world.node("redis-1").admitted_by_master = fail(code, "no");
        const auto checks = checks_of(world.state, {});
        return std::ranges::find_if(checks, [](const auto& one) { return one.name == "rollback-login"; })->hint;
    };
    CHECK(hint_after(ErrorCode::unauthenticated).starts_with("redisctl password sync"));
    CHECK(hint_after(ErrorCode::timeout).starts_with("redisctl ping"));
}

TEST_CASE("An override turns a refusal into a warning, and only that") {
    HealthyInstance world;
    (*world.node("redis-1").settings)["maxmemory"] = "1";
    world.node("redis-0").latency.reset();
    SwitchOptions options;
    CHECK(refusals(checks_of(world.state, options)) == std::vector<std::string>{"maxmemory"});
    options.overrides = {"maxmemory", "background-save", "latency", "persistence"};
    const auto checks = checks_of(world.state, options);
    CHECK(refusals(checks).empty());
    CHECK(verdict(checks, "maxmemory") == "warn: limit 1B, the master uses 976.6KiB");
    for (const Check& check : checks) CHECK(check.overridden == (check.name == "maxmemory"));
}

TEST_CASE("What cannot be overridden is not, and says what can") {
    HealthyInstance world;
    const auto refused = [&](const char* name) {
        SwitchOptions options;
        options.overrides = {name};
        const auto checks = pre_checks(world.state, options, "redis-1");
        REQUIRE_FALSE(checks);
        CHECK(checks.error().code == ErrorCode::usage);
        CHECK(
            checks.error().cause ==
            "--override accepts background-save, last-save, latency, modules, maxmemory-policy, persistence, "
            "backlog-size, "
            "other-nodes, HOME_DRIFT, k8s-node, sentinels-silent, sentinel-rights, data, replication-errors, features, "
            "users, services, maxmemory, REPLICA_LAGS, sentinel-agreement, sentinel-quorum, PROBE_DEPENDS_ON_POD, "
            "gitops, "
            "maxclients, "
            "rollout, WRITABLE_REPLICA, terminating, witness-path");
        return checks.error();
    };
    CHECK(refused("target-link").message == "check target-link cannot be overridden");
    CHECK(refused("target-link").hint.empty());
    CHECK(refused("latencey").message == "there is no check 'latencey'");
    CHECK(refused("latencey").hint == "use --override latency instead");
}
