#include "observation.h"

#include "healthy_facts.h"
#include "kube/objects.h"

#include <fmt/core.h>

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

const testing::FactsWorld& chart() {
    static const testing::FactsWorld world;
    return world;
}

fleet::Instance kubernetes_instance(const Model& model) {
    fleet::Instance instance = chart().facts.instance;
    for (size_t i = 0; i < node_count; i++) instance.nodes[i].uid = uid_of(model, i);
    for (const auto& [name, stored] : model.services) {
        for (kube::Service& service : instance.services) {
            if (service.meta.name != name) continue;
            service.selector[std::string(kube::pod_name_label)] = stored.pod;
            service.meta.annotations.insert(stored.annotations.begin(), stored.annotations.end());
        }
        const size_t node = node_at(stored.pod).value();
        for (kube::EndpointSlice& slice : instance.slices)
            if (slice.service == name) slice.endpoints = {{host_of(node), stored.pod, !model.nodes[node].is_down()}};
    }
    return instance;
}

failover::NodeFacts node_facts(const Node& node, const changes::Answer& answer) {
    const Result<redis::NodeView> view = answer.and_then(redis::parse_node_view);
    failover::NodeFacts facts = view ? testing::healthy_node(*view) : failover::NodeFacts();
    facts.view = view;
    if (!view) return facts;
    facts.info.merge(redis::parse_info(answer->at(2).text));
    for (const auto& [name, value] : node.settings) facts.settings->values[name] = value;
    return facts;
}

Result<failover::SentinelWord> sentinel_details(SimulatedClient& client, const topology::SentinelPicture& sentinel) {
    if (!sentinel.master) return fail(ErrorCode::timeout, "no answer");
    TRY_ASSIGN(const auto replies, client.answer({sentinel.name, redis::sentinel_memory_requests("mymaster")}));
    failover::SentinelWord details;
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
    return fmt::format("{}:{}", host_of(node), redis_port);
}

failover::Facts observe_model(SimulatedClient& client) {
    const Model& model = client.model;
    failover::Facts facts;
    const bool is_kubernetes = model.platform == Platform::kubernetes;
    facts.instance = is_kubernetes ? kubernetes_instance(model) : hosts_instance(model);
    if (is_kubernetes) facts.kubernetes = chart().facts.kubernetes;

    const std::vector<changes::Words> requests{{"INFO", "server"}, {"INFO", "replication"}, {"INFO"}, {"ROLE"}};
    topology::Answers answers;
    for (size_t i = 0; i < node_count; i++) {
        const std::string& name = facts.instance.nodes[i].name;
        facts.nodes.push_back(node_facts(model.nodes[i], client.answer({name, requests})));
        answers.nodes.push_back(facts.nodes.back().view);
        if (answers.nodes.back()) facts.inspections.try_emplace(name);
    }
    for (const fleet::Node& sentinel : facts.instance.sentinels) {
        const changes::Answer answer = client.answer({sentinel.name, redis::sentinel_view_requests()});
        answers.sentinels.push_back(answer.and_then(redis::parse_sentinel_view));
    }
    facts.picture = topology::join(facts.instance, answers);
    for (const topology::SentinelPicture& sentinel : facts.picture.sentinels)
        facts.sentinels.push_back({sentinel.name, sentinel_details(client, sentinel)});
    failover::find_master(facts);
    return facts;
}

}  // namespace redisctl::simulation
