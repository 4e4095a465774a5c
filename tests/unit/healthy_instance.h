// An instance where a switch may be made: three pods of the sb-helm-charts chart, in step, nothing in the
// way. Tests spoil it from there.
#pragma once

#include "changes/plan/check.h"
#include "model/instance_state.h"
#include "tests/support/world.h"

#include <algorithm>
#include <stdexcept>
#include <string>
#include <vector>

namespace redisctl::testing {

// Adds the details of a node that has a view.
inline void make_healthy(NodeState& node) {
    const redis::NodeView& view = *node.view;
    node.first_view = view;
    node.is_inspected = true;
    node.users = redis::AclUsers();
    redis::AclUser& user = (*node.users)["default"];
    user.enabled = user.no_password = true;
    user.selectors = {{"+@all"}};
    node.clients = std::vector<redis::ConnectedClient>();
    node.modules = std::set<std::string>();
    node.connections = model::Connections();
    node.writing_modules = std::vector<std::string>();
    node.view->backlog_active = true;
    node.view->backlog_size = 1 << 20;
    node.info = {{"redis_version", view.version},  {"rdb_bgsave_in_progress", "0"}, {"aof_rewrite_in_progress", "0"},
                 {"rdb_last_bgsave_status", "ok"}, {"aof_last_write_status", "ok"}, {"used_memory", "1000000"},
                 {"connected_clients", "10"},      {"cluster_enabled", "0"}};
    node.settings = redis::InfoFields{{"maxmemory", "0"},        {"maxmemory-policy", "noeviction"},
                                      {"appendonly", "no"},      {"save", ""},
                                      {"maxclients", "10000"},   {"min-replicas-to-write", "0"},
                                      {"tls-replication", "no"}, {"notify-keyspace-events", ""},
                                      {"timeout", "0"},          {"client-output-buffer-limit", "normal 0 0 0"},
                                      {"databases", "16"},       {"replica-read-only", "yes"}};
    for (const char* command : {"failover", "replicaof", "replconf", "psync", "config|set", "client|kill",
                                "client|pause", "multi", "exec", "wait", "set"})
        node.abilities[command] = model::Ability::yes;
    node.own_user = "default";
    node.connections->listeners = 0;
    node.latency = model::Latency{20, Micros(100), Micros(300)};
    const int64_t offset = view.role == redis::Role::master ? *view.master_offset : *view.applied_offset;
    node.earlier = model::OffsetSample{Micros(0), offset};
    node.later = model::OffsetSample{Micros(300'000), offset};
    if (view.role == redis::Role::replica) {
        node.admits_master = Result<void>();
        node.admitted_by_master = Result<void>();
    }
}

class HealthyInstance {
  public:
    explicit HealthyInstance(fleet::Listed listed = sb_replica()) : world(std::move(listed)) { renew(); }
    explicit HealthyInstance(const std::vector<net::HostPort>& hosts) : world(hosts) { renew(); }

    // Call it after changing `world`.
    void renew() {
        state = world.look();
        for (NodeState& one : state.nodes)
            if (one.view) make_healthy(one);
        if (!state.ns.empty()) {
            state.kubernetes.emplace();
            kube::StatefulSet set;
            set.meta.name = "redis";
            set.replicas = set.ready_replicas = set.updated_replicas = 3;
            set.generation = set.observed_generation = 1;
            set.current_revision = set.update_revision = "redis-1";
            set.update_strategy = "RollingUpdate";
            state.kubernetes->workloads = std::vector{set};
            state.kubernetes->budgets = std::vector<kube::DisruptionBudget>();
            state.kubernetes->lock_holder = std::string();
            kube::K8sNode machine;
            machine.ready = "True";
            state.kubernetes->k8s_nodes.emplace("n1", machine);
            state.kubernetes->reviews.push_back(
                {{"patch", "", "services", "default", "redis"}, kube::Permission::allowed, {}});
        }
    }

    NodeState& node(const std::string& name) { return state.nodes.at(world.index(name)); }
    redis::NodeView& view(const std::string& name) { return *node(name).view; }
    void silence(const std::string& name,
                 Error error = {ErrorCode::timeout, "no connection in time", {}, {}, "CONNECT_TIMEOUT"}) {
        world.silence(name, std::move(error));
        renew();
    }

    World world;
    InstanceState state;
};

// "verdict: value" of the check with this name, about this node when one is named.
inline std::string verdict(const std::vector<changes::Check>& checks, const std::string& name,
                           const std::string& node = {}) {
    const auto it = std::find_if(checks.begin(), checks.end(), [&](const changes::Check& check) {
        return check.name == name && (node.empty() || check.node == node);
    });
    if (it == checks.end()) throw std::out_of_range("no check " + name);
    return std::string(changes::verdict_name(it->verdict)) + ": " + it->value;
}

// A Sentinel at its own address, whose master is 10.0.0.1:6379.
inline SentinelState watching(const char* name, int64_t down_after_ms, int64_t failover_timeout_ms) {
    SentinelState sentinel;
    sentinel.name = name;
    sentinel.address = *net::parse_host_port(name, 0);
    sentinel.details = model::SentinelDetails();
    sentinel.details->master = {"mymaster",    "10.0.0.1",          6379, "master", 7, 2, 2, 2,
                                down_after_ms, failover_timeout_ms, 1};
    sentinel.details->tilt = false;
    return sentinel;
}

// A replica that it hears, and that follows.
inline redis::Remembered remembered(const char* host, const char* run_id = "") {
    redis::Remembered replica{host, 6379, run_id, "slave", {}, {}, true};
    replica.priority = 100;
    replica.offset = 990;
    replica.info_age_ms = 1'000;
    return replica;
}

}  // namespace redisctl::testing
