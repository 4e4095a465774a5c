#include "model/home.h"

#include "fleet/grouping.h"
#include "model/hardening.h"
#include "model/system_traits.h"

#include <algorithm>

namespace redisctl::model {

namespace {

// A migration moves the old release's Service to the new one.
bool is_for_other_release(const InstanceState& state, const kube::Labels& selector) {
    const auto release = selector.find("app.kubernetes.io/instance");
    return release != selector.end() && std::ranges::none_of(state.nodes, [&](const fleet::Node& node) {
               return fleet::selects({*release}, node.labels);
           });
}

}  // namespace

bool has_master_component(const kube::Labels& labels) {
    const auto component = labels.find("app.kubernetes.io/component");
    return component != labels.end() && (component->second == "master" || component->second == "primary");
}

std::string initial_master_pod(const InstanceState& state, std::string_view system) {
    const Home home = state.sentinels.empty() ? traits_of(system).home : Home::none;
    // A Service that redisctl has pinned shows which pod it was written for.
    for (const kube::Service& service : state.services) {
        const kube::Labels original = fleet::original_selector(service);
        if (home != Home::first_pod || original.empty() || is_for_other_release(state, original)) continue;
        const auto node = std::ranges::find_if(
            state.nodes, [&](const fleet::Node& one) { return fleet::selects(original, one.labels); });
        return node == state.nodes.end() ? std::string() : node->pod;
    }
    if (home == Home::first_pod && !state.nodes.empty()) {
        const std::string& pod = state.nodes.front().pod;
        return pod.substr(0, pod.rfind('-')) + "-0";
    }
    if (home != Home::master_component) return {};
    const auto master =
        std::ranges::find_if(state.nodes, [](const fleet::Node& node) { return has_master_component(node.labels); });
    return master == state.nodes.end() ? std::string() : master->pod;
}

std::string home_pod(const InstanceState& state, std::string_view system) {
    return is_hardened(state) ? std::string() : initial_master_pod(state, system);
}

bool has_initial_master(const InstanceState& state) {
    return state.traits().home != Home::none && state.sentinels.empty();
}

bool assigns_fixed_roles(const InstanceState& state) {
    return has_initial_master(state) && !is_hardened(state);
}

}  // namespace redisctl::model
