#include "model/witnesses.h"

#include "model/role_labels.h"

#include <algorithm>
#include <utility>

namespace redisctl::model {

namespace {

using redis::Role;

// Empty if the node reports no master.
std::string master_reported_by(size_t i, const InstanceState& state, const Graph& graph) {
    const auto& view = state.nodes[i].view;
    if (!view) return {};
    if (view->role == Role::master) return state.nodes[graph.first[i]].name;
    if (view->role != Role::replica || view->master_host.empty()) return {};
    auto end = graph.end[i];
    if (end.kind == ChainEnd::node) return state.nodes[graph.first[end.last]].name;
    if (end.kind == ChainEnd::loop && graph.master[i]) return state.nodes[*graph.master[i]].name;
    if (end.kind != ChainEnd::outside) return {};
    const auto& last = *state.nodes[end.last].view;
    return reported_address(last.master_host, last.master_port);
}

// This instance's master among those that a Sentinel monitors. A node's address counts more than the instance's name,
// which the user can choose freely.
void find_master_of(SentinelState& sentinel, const InstanceState& state, const AddressBook& book) {
    if (!sentinel.view || sentinel.view->masters.empty()) return;
    const auto node_of = [&](const redis::SentinelMaster& master) {
        return book.find(master.host, master.port.value_or(0), sentinel);
    };
    const auto evidence = [&](const redis::SentinelMaster& master) {
        return std::pair(node_of(master).has_value(), master.name == state.name);
    };
    const auto& masters = sentinel.view->masters;
    const redis::SentinelMaster& best = *std::ranges::max_element(masters, {}, evidence);
    if (masters.size() > 1 && evidence(best) == std::pair(false, false)) return;
    sentinel.master = best;
    if (const auto node = node_of(best)) sentinel.master_node = state.nodes[*node].name;
}

}  // namespace

std::vector<Witness> hear_witnesses(InstanceState& state, const AddressBook& book, const Graph& graph) {
    std::vector<Witness> out;
    for (size_t i = 0; i < state.nodes.size(); i++)
        if (auto says = master_reported_by(i, state, graph); !says.empty())
            out.push_back({"role", state.nodes[i].name, std::move(says)});

    for (SentinelState& sentinel : state.sentinels) {
        find_master_of(sentinel, state, book);
        if (sentinel.master) out.push_back({"sentinel", sentinel.name, sentinel.named_master()});
    }

    for (const auto& node : state.nodes)
        if (says_master(node.role_label) == true) out.push_back({"label", node.name, node.name});

    for (const auto& service : state.routes)
        if (service.type == "master")
            for (const auto& name : service.ready) out.push_back({"service", service.name, name});
    return out;
}

}  // namespace redisctl::model
