#include "rules/trends.h"
#include "tests/unit/healthy_instance.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace redisctl;
using namespace redisctl::testing;

namespace {

constexpr int64_t sampled_at = 1'700'000'000;

// Three pods that have been running for an hour.
struct SampledPods : HealthyInstance {
    std::vector<rules::Samples> samples{3};

    void sample(const redis::InfoFields& master, const redis::InfoFields& replica = {}) {
        for (size_t i = 0; i < samples.size(); i++) {
            redis::InfoFields info = i == 0 ? master : i == 1 ? replica : redis::InfoFields();
            info.insert({{"uptime_in_seconds", "3600"}, {"server_time_usec", std::to_string(sampled_at * 1'000'000)}});
            samples[i].push_back({TimePoint(std::chrono::seconds(samples[i].size())), info});
        }
    }
    rules::Trends trends() const { return rules::find_trends(state, samples); }
    std::string warnings() const {
        std::string codes;
        for (const Finding& finding : trends().findings)
            if (finding.severity == Severity::warning) codes += finding.code;
        return codes;
    }
};

}  // namespace

TEST_CASE("Client buffers that hold most of the memory are a warning, also if they do not grow") {
    for (const auto& [used, expected] : {std::pair{"120000000", "BUFFERS_GROW"}, {"900000000", ""}}) {
        SampledPods pods;
        for (size_t i = 0; i < rules::max_samples; i++)
            pods.sample({{"mem_clients_normal", "114000000"}, {"used_memory", used}});
        CHECK(pods.warnings() == expected);
    }
}

TEST_CASE("A server that nearly fills its machine is a warning, also if it does not grow") {
    for (const auto& [used, expected] : {std::pair{"990000000", "MEMORY_NEARLY_FULL"}, {"700000000", ""}}) {
        SampledPods pods;
        for (size_t i = 0; i < rules::max_samples; i++)
            pods.sample({{"total_system_memory", "1000000000"}, {"used_memory", used}});
        CHECK(pods.warnings() == expected);
    }
}

TEST_CASE("Rejected writes count only while they continue") {
    SampledPods pods;
    pods.sample({}, {{"errorstat_READONLY", "count=100"}});
    CHECK(pods.trends().needs_sample);
    pods.sample({}, {{"errorstat_READONLY", "count=150"}});
    CHECK(pods.warnings().empty());
    pods.sample({}, {{"errorstat_READONLY", "count=150"}});
    CHECK(pods.warnings().empty());
    pods.samples[1][2].info["errorstat_READONLY"] = "count=200";
    CHECK(pods.warnings() == "WRITES_TO_REPLICA");
}

TEST_CASE("Errors cost a second sample at any uptime, and no third if they have stopped") {
    SampledPods pods;
    const redis::InfoFields old{{"errorstat_READONLY", "count=100"}, {"uptime_in_seconds", "7776000"}};
    pods.sample({}, old);
    CHECK(pods.trends().needs_sample);
    pods.sample({}, old);
    CHECK(!pods.trends().needs_sample);
    CHECK(pods.warnings().empty());
}

TEST_CASE("A command that has become slow is found despite its lifetime mean") {
    const auto warnings_with = [](int64_t calls_per_sample) {
        SampledPods pods;
        for (int64_t i = 0; i < 3; i++)
            pods.sample({{"cmdstat_eval", "calls=" + std::to_string(9'000'000 + calls_per_sample * i) +
                                              ",usec=" + std::to_string(90'000'000 + 200'000 * i)}});
        pods.samples[0][0].slow_log.assign(10, {1, sampled_at - 1, 200'000, {"EVAL"}, "10.0.0.9:1", "shop"});
        return pods.warnings();
    };
    CHECK(warnings_with(1) == "SLOW_COMMANDS");
    CHECK(warnings_with(10'000).empty());
}

TEST_CASE("The reconnects of an old master count while a link is new, unless a restart explains that") {
    SampledPods pods;
    for (size_t i = 0; i < rules::max_samples; i++)
        pods.sample({{"connected_slaves", "2"}, {"sync_partial_ok", "15"}, {"uptime_in_seconds", "7776000"}});
    for (NodeState& node : pods.state.nodes) node.view->uptime_seconds = 7'776'000;
    pods.samples[0].back().newest_link_seconds = 3'600;
    CHECK(pods.trends().findings.empty());
    pods.samples[0].back().newest_link_seconds = 5;
    CHECK(pods.warnings() == "REPLICA_RECONNECTS");
    pods.state.nodes[1].view->uptime_seconds = 6;
    CHECK(pods.warnings().empty());
    CHECK(pods.trends().findings.size() == 1);
}

TEST_CASE("The handshakes of a replica that reconnects are no rejected clients") {
    SampledPods pods;
    for (const char* count : {"count=100", "count=110", "count=120"}) pods.sample({{"errorstat_NOAUTH", count}});
    CHECK(pods.warnings() == "COMMANDS_REJECTED");
    pods.state.findings.push_back({"REPLICA_LINK_DOWN", Severity::critical, "redis", "redis-1", "", ""});
    CHECK(pods.warnings().empty());
}

TEST_CASE("Bytes in flight are no lag") {
    SampledPods pods;
    pods.state.nodes[1].lag_bytes = 5'000'000;
    pods.sample({{"master_repl_offset", "10000000"}}, {{"slave_repl_offset", "5000000"}});
    CHECK(pods.trends().needs_sample);
    pods.sample({{"master_repl_offset", "90000000"}}, {{"slave_repl_offset", "80000000"}});
    CHECK(!pods.trends().needs_sample);
    CHECK(pods.warnings().empty());
}

TEST_CASE("A busy machine and redisctl's own commands are no slow commands") {
    SampledPods pods;
    pods.sample({{"cmdstat_set", "calls=1000000,usec=9000000"}, {"cmdstat_keys", "calls=10,usec=2000000"}});
    const auto log = [&](const char* command, const char* client) {
        pods.samples[0][0].slow_log.assign(10, {1, sampled_at - 1, 200'000, {command}, "10.0.0.9:1", client});
        return pods.warnings();
    };
    CHECK(log("SET", "shop").empty());
    CHECK(log("KEYS", "redisctl:keys").empty());
    CHECK(log("KEYS", "shop") == "SLOW_COMMANDS");
}

TEST_CASE("A stall beyond down-after counts if it has hit several nodes once each") {
    SampledPods pods;
    pods.state.sentinels.emplace_back().master.emplace().down_after_ms = 2'000;
    pods.sample({});
    pods.samples[0][0].slow_log = {{1, sampled_at - 15, 5'000'000, {"KEYS"}, "10.0.0.9:1", "shop"}};
    CHECK(pods.warnings().empty());
    pods.samples[1][0].slow_log = {{1, sampled_at - 30, 5'000'000, {"KEYS"}, "10.0.0.9:2", "shop"}};
    CHECK(pods.warnings().starts_with("SLOW_COMMANDS"));
    pods.state.sentinels.back().master->down_after_ms = 30'000;
    CHECK(pods.warnings().empty());
}

TEST_CASE("A latency event counts while it is recent") {
    SampledPods pods;
    pods.sample({});
    pods.samples[0][0].latency_events = {{"expire-cycle", sampled_at - 5, 900}};
    CHECK(pods.warnings() == "SERVER_STALLS");
    pods.samples[0][0].latency_events[0].time -= 3'600;
    CHECK(pods.warnings().empty());
}

TEST_CASE("Delayed fsyncs count while the disk is still behind") {
    SampledPods pods;
    for (size_t i = 0; i < rules::max_samples; i++)
        pods.sample({{"aof_delayed_fsync", "40"}, {"aof_pending_bio_fsync", "1"}});
    CHECK(pods.warnings() == "SERVER_STALLS");
    pods.samples[0][1].info["aof_pending_bio_fsync"] = "0";
    CHECK(pods.warnings().empty());
}

TEST_CASE("Restarts count while the server is young") {
    SampledPods pods;
    pods.state.nodes[0].restarts = pods.state.nodes[1].restarts = 7;
    pods.sample({}, {{"uptime_in_seconds", "20"}});
    CHECK(pods.warnings() == "POD_RESTARTS");
}

TEST_CASE("Full resyncs count if a replica has restarted, because backups cause them too") {
    SampledPods hosts;
    for (size_t i = 0; i < rules::max_samples; i++) hosts.sample({{"connected_slaves", "2"}, {"sync_full", "14"}});
    hosts.state.nodes[0].view->replid2.clear();
    hosts.state.nodes[1].pod.clear();
    hosts.state.nodes[1].view->uptime_seconds = 3'000;
    CHECK(hosts.warnings().empty());
    hosts.state.nodes[1].view->uptime_seconds = 20;
    CHECK(hosts.warnings() == "REPLICA_RECONNECTS");
}

TEST_CASE("Repeated elections need both the Sentinels' epoch and their commands") {
    SampledPods pods;
    pods.state.sentinels.emplace_back().master.emplace().config_epoch = 9;
    pods.sample({});
    CHECK(pods.warnings().empty());
    pods.samples[0][0].info["cmdstat_slaveof"] = "calls=9,usec=90";
    CHECK(pods.warnings() == "FAILOVERS_REPEAT");
    pods.samples[0][0].info["uptime_in_seconds"] = "7776000";
    CHECK(pods.warnings() == "FAILOVERS_REPEAT");
    pods.state.sentinels.back().master->reported_role_ms = 3'600'000;
    CHECK(pods.warnings().empty());
}

TEST_CASE("Unknown commands count, except for the probes of new connections") {
    const auto warnings_with = [](int connections_per_sample) {
        SampledPods pods;
        for (int i = 1; i <= 3; i++)
            pods.sample({{"errorstat_ERR", "count=" + std::to_string(1000 * i)},
                         {"total_connections_received", std::to_string(connections_per_sample * i)}});
        return pods.warnings();
    };
    CHECK(warnings_with(1) == "COMMANDS_REJECTED");
    CHECK(warnings_with(500).empty());
}

TEST_CASE("Without maxmemory, growth is compared with the machine's memory, whatever the eviction policy") {
    const auto warnings_with = [](const char* machine_bytes) {
        SampledPods pods;
        for (int i = 1; i <= 3; i++)
            pods.sample({{"maxmemory", "0"},
                         {"maxmemory_policy", "allkeys-lru"},
                         {"total_system_memory", machine_bytes},
                         {"used_memory", std::to_string(900'000'000 + 1'000'000 * i)},
                         {"rdb_changes_since_last_save", std::to_string(i)}});
        return pods.warnings();
    };
    CHECK(warnings_with("1000000000") == "MEMORY_NEARLY_FULL");
    CHECK(warnings_with("64000000000").empty());
}
