#include "topology/home.h"

#include "fleet/grouping.h"
#include "topology/routes.h"
#include "topology/system_traits.h"

#include <algorithm>

namespace redisctl::topology {

bool has_master_component(const kube::Labels& labels) {
    const auto component = labels.find("app.kubernetes.io/component");
    return component != labels.end() && (component->second == "master" || component->second == "primary");
}

std::string home_pod(const fleet::Instance& instance, std::string_view system) {
    const Home home = instance.sentinels.empty() ? traits_of(system).home : Home::none;
    // A Service that redisctl has pinned shows which pod it was written for.
    for (const kube::Service& service : instance.services) {
        const kube::Labels original = original_selector(service);
        if (home != Home::first_pod || original.empty()) continue;
        const auto node = std::ranges::find_if(
            instance.nodes, [&](const fleet::Node& one) { return fleet::selects(original, one.labels); });
        return node == instance.nodes.end() ? std::string() : node->pod;
    }
    if (home == Home::first_pod && !instance.nodes.empty()) {
        const std::string& pod = instance.nodes.front().pod;
        return pod.substr(0, pod.rfind('-')) + "-0";
    }
    if (home != Home::master_component) return {};
    const auto master =
        std::ranges::find_if(instance.nodes, [](const fleet::Node& node) { return has_master_component(node.labels); });
    return master == instance.nodes.end() ? std::string() : master->pod;
}

}  // namespace redisctl::topology
