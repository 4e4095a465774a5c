#include "model/join.h"

#include "model/addresses.h"
#include "model/lag.h"
#include "model/masters.h"
#include "model/replication.h"
#include "model/role_labels.h"
#include "model/system.h"
#include "model/witnesses.h"

#include <map>
#include <utility>

namespace redisctl::model {

namespace {

void derive_from_pods(InstanceState& state) {
    std::map<std::string, int64_t> restarts;
    for (const kube::Pod* pod : state.pods)
        for (const kube::ContainerStatus& container : pod->statuses) restarts[pod->meta.name] += container.restarts;
    const std::vector<std::string_view> role_keys = movable_role_keys(state);
    for (NodeState& node : state.nodes) {
        node.role_label = role_label(node.labels, role_keys);
        if (!node.pod.empty()) node.restarts = restarts[node.pod];
    }
}

// A master that writes an RDB file lists the replicas that wait for it. It does not list one that it refuses.
void confirm_requested_resyncs(InstanceState& state) {
    for (NodeState& node : state.nodes) {
        if (!node.view || !node.view->awaits_rdb) continue;
        const redis::NodeView* master = state.view_of(node.master_node);
        node.view->is_resyncing = master == nullptr || has_waiting_replica(*master);
    }
}

Graph derive_links(InstanceState& state, const AddressBook& book) {
    Graph graph = make_graph(state, book);
    for (size_t i = 0; i < state.nodes.size(); i++)
        state.nodes[i].master_node = graph.master[i] ? state.nodes[*graph.master[i]].name : "";
    confirm_requested_resyncs(state);
    measure_lag(state, book, graph);
    return graph;
}

void derive_masters(InstanceState& state, const AddressBook& book, const Graph& graph) {
    state.witnesses = hear_witnesses(state, book, graph);
    state.masters = find_masters(state, graph);
}

}  // namespace

InstanceState with_views(const fleet::Instance& instance, const Answers& answers) {
    InstanceState state(instance);
    for (size_t i = 0; i < state.nodes.size(); i++) state.nodes[i].view = answers.nodes[i];
    for (size_t i = 0; i < state.sentinels.size(); i++) state.sentinels[i].view = answers.sentinels[i];
    for (const auto& [index, clients] : answers.clients) state.nodes.at(index).clients = clients;
    return state;
}

Graph join(InstanceState& state, const std::vector<ProxyAnswer>& proxies, const std::string& system_override) {
    derive_from_pods(state);
    const AddressBook book(state);
    Graph graph = derive_links(state, book);
    state.routes = see_services(state, book, proxies);

    System system{system_override, {"--deployment-type " + system_override}};
    if (system_override.empty()) system = recognise(state, graph);
    state.system = std::move(system.name);
    state.evidence = std::move(system.evidence);
    state.loses_config = loses_config(state);
    derive_masters(state, book, graph);
    return graph;
}

void rejoin(InstanceState& state) {
    const AddressBook book(state);
    derive_masters(state, book, derive_links(state, book));
}

}  // namespace redisctl::model
