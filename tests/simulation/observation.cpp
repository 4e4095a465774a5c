#include "observation.h"

#include "base/reasons.h"
#include "healthy_instance.h"
#include "kube/objects.h"
#include "model/hardening.h"
#include "redis/statistics.h"
#include "rules/evaluate.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

namespace redisctl::simulation {

namespace {

fleet::Node host_node(const std::string& host, int64_t port, fleet::NodeKind kind) {
    fleet::Node node;
    node.address = {host, static_cast<uint16_t>(port)};
    node.name = net::to_string(node.address);
    node.kind = kind;
    return node;
}

fleet::Instance hosts_instance(const Model& model) {
    fleet::Instance instance;
    instance.name = "mymaster";
    for (size_t i = 0; i < node_count; i++) {
        instance.nodes.push_back(host_node(host_of(i), redis_port, fleet::NodeKind::redis));
        if (model.sentinels)
            instance.sentinels.push_back(
                host_node(fmt::format("10.0.2.{}", i), sentinel_port, fleet::NodeKind::sentinel));
    }
    return instance;
}

fleet::Listed sentinel_chart() {
    fleet::Listed listed = testing::bitnami_sentinel(node_count);
    for (size_t i = 0; i < node_count; i++) listed.pods[i].ip = host_of(i);
    testing::make_slices(listed);
    return listed;
}

// The states point into these objects, so each combination of pods is kept.
testing::HealthyInstance& chart_of_release(const Model& model) {
    static std::map<std::string, testing::HealthyInstance> known;
    const Release& release = *model.release;
    std::string key = release.is_hardened ? "hardened" : "stock";
    for (size_t i = 0; i < release.pods.size(); i++) {
        const Pod& pod = release.pods[i];
        key += fmt::format(" {:d}{:d}{:d}{:d}", pod.has_hooks, pod.is_missing, pod.deleted_at.has_value(),
                           model.is_ready(i));
    }
    if (const auto found = known.find(key); found != known.end()) return found->second;

    fleet::Listed listed = testing::sb_replica("redis", "redis", static_cast<int>(release.pods.size()));
    const model::PodHook hook{
        .settings = {{"service", master_service}, {"service_port", "6379"}, {"headless", "redis-headless"}}};
    for (size_t i = 0; i < release.pods.size(); i++) {
        kube::Pod& pod = listed.pods[i];
        pod.ready = model.is_ready(i);
        pod.meta.terminating = release.pods[i].deleted_at.has_value();
        if (!release.pods[i].has_hooks) continue;
        pod.containers.front().post_start = hook.command("", model::start_hook_name);
        pod.containers.front().pre_stop = hook.command("", model::stop_hook_name);
    }
    for (kube::Service& service : listed.services) service.publish_not_ready |= release.is_hardened;
    // An instance without any pod is not found at all.
    if (!std::ranges::all_of(release.pods, &Pod::is_missing))
        std::erase_if(listed.pods,
                      [&](const kube::Pod& pod) { return release.pods.at(*node_at(pod.meta.name)).is_missing; });
    testing::make_slices(listed);
    return known.try_emplace(key, std::move(listed)).first->second;
}

testing::HealthyInstance& chart(const Model& model) {
    if (model.release) return chart_of_release(model);
    static std::map<int, testing::HealthyInstance> fixed_master;  // by size
    static testing::HealthyInstance with_sentinels(sentinel_chart());
    if (model.sentinels) return with_sentinels;
    const int size = static_cast<int>(model.nodes.size());
    if (!fixed_master.contains(size)) fixed_master.try_emplace(size, testing::sb_replica("redis", "redis", size));
    return fixed_master.at(size);
}

fleet::Instance kubernetes_instance(const Model& model) {
    fleet::Instance instance = chart(model).world.instance();
    for (fleet::Node& node : instance.nodes) {
        const size_t i = node_at(node.name).value();
        node.uid = uid_of(model, i);
        node.k8s_node = fmt::format("n{}", model.workers[i] + 1);
        node.worker.is_kubelet_unreachable = model.nodes[i].is_cut_off();
        if (!model.release) continue;
        node.worker.is_not_ready = model.is_worker_not_ready(i);
        const bool is_starting = model.nodes[i].is_down() && !model.nodes[i].is_cut_off();
        if (is_starting)
            node.not_running =
                Error{ErrorCode::unreachable, "its container is not running", "", "", reasons::not_running};
    }
    for (const auto& [name, stored] : model.services) {
        for (kube::Service& service : instance.services) {
            if (service.meta.name != name) continue;
            service.selector[std::string(kube::pod_name_label)] = stored.pod;
            service.meta.annotations.insert(stored.annotations.begin(), stored.annotations.end());
        }
        const std::string& routed = stored.routed_pod();
        const size_t node = node_at(routed).value();
        for (kube::EndpointSlice& slice : instance.slices)
            if (slice.service == name) slice.endpoints = {{host_of(node), routed, !model.nodes[node].is_down()}};
    }
    return instance;
}

void read_node(const Node& server, const changes::Answer& answer, NodeState& node) {
    node.view = answer.and_then(redis::parse_node_view);
    if (!node.view) return;
    const std::string& info = answer->at(2).text;
    node.view->statistics =
        std::make_shared<const redis::StatisticsReplies>(redis::StatisticsReplies{SteadyClock::now(), info});
    testing::make_healthy(node);
    node.view->backlog_active = server.backlog_start.has_value();  // make_healthy() has overwritten it
    node.info.merge(redis::parse_info(info));
    node.commands["info"].exists = true;
    node.commands["set"].exists = true;
    node.commands["set"].writes = true;
    for (const auto& [name, value] : server.settings) (*node.settings)[name] = value;
    const int64_t wanted = node.number("min-replicas-to-write").value_or(0);
    if (node.is_master() && node.view->good_replicas.value_or(0) < wanted) node.view->wanted_replicas = wanted;
}

Result<model::SentinelDetails> sentinel_details(SimulatedClient& client, const SentinelState& sentinel) {
    if (!sentinel.master) return fail(ErrorCode::timeout, "no answer");
    TRY_ASSIGN(const auto replies, client.answer({sentinel.name, redis::sentinel_memory_requests("mymaster")}));
    model::SentinelDetails details;
    details.master = *sentinel.master;
    details.tilt = false;
    details.memory = redis::parse_sentinel_memory(replies);
    details.replicas = details.memory->replicas;
    details.server = "redis";
    details.version = "7.2.5";
    return details;
}

}  // namespace

std::string name_of(Platform platform, size_t node) {
    if (platform == Platform::kubernetes) return fmt::format("redis-{}", node);
    if (platform == Platform::kubernetes_with_sentinels) return fmt::format("redis-node-{}", node);
    return fmt::format("{}:{}", host_of(node), redis_port);
}

InstanceState observe_model(SimulatedClient& client) {
    const Model& model = client.model;
    const bool is_kubernetes = model.in_kubernetes();
    InstanceState state(is_kubernetes ? kubernetes_instance(model) : hosts_instance(model));
    const auto is_away = [](const Pod& pod) { return pod.is_missing || pod.deleted_at; };
    if (model.release) state.missing_pods = std::ranges::count_if(model.release->pods, is_away);
    if (is_kubernetes) state.kubernetes = chart(model).state.kubernetes;
    for (const NodeState& node : state.nodes)
        if (is_kubernetes) state.kubernetes->k8s_nodes.emplace(node.k8s_node, state.kubernetes->k8s_nodes.at("n1"));

    const std::vector<changes::Words> requests{{"INFO", "server"}, {"INFO", "replication"}, {"INFO"}, {"ROLE"}};
    for (NodeState& node : state.nodes) {
        const changes::Answer answer =
            node.not_running ? fail(*node.not_running) : client.answer({node.name, requests});
        const size_t index = node_at(node.name).value();
        read_node(model.nodes.at(index), answer, node);
        if (std::string name = model.announcement(index); !name.empty() && node.view)
            node.clients.emplace().emplace_back().name = std::move(name);
    }
    for (SentinelState& sentinel : state.sentinels)
        sentinel.view =
            client.answer({sentinel.name, redis::sentinel_view_requests()}).and_then(redis::parse_sentinel_view);
    state = rules::evaluate(std::move(state));
    for (SentinelState& sentinel : state.sentinels) sentinel.details = sentinel_details(client, sentinel);
    return state;
}

}  // namespace redisctl::simulation
