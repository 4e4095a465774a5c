#include "model/routes.h"

#include "base/text.h"
#include "fleet/grouping.h"
#include "model/home.h"
#include "model/services.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>

namespace redisctl::model {

namespace {

// Controllers set these themselves.
constexpr std::array<std::string_view, 4> generated_labels{kube::pod_name_label, "apps.kubernetes.io/pod-index",
                                                           "controller-revision-hash", "pod-template-hash"};

bool selector_names(const kube::LabelSelector& selector, std::string_view key) {
    return selector.match.contains(key) ||
           std::ranges::count(selector.requirements, key, &kube::LabelSelector::Requirement::key) > 0;
}

bool selects_only(const InstanceState& state, const kube::Labels& selector, const fleet::Node& node) {
    return std::ranges::all_of(state.nodes, [&](const fleet::Node& other) {
        return fleet::selects(selector, other.labels) == (other.pod == node.pod);
    });
}

// Released versions pinned the Service of Bitnami's master without recording its selector.
kube::Labels unrecorded_selector(const InstanceState& state, const kube::Service& service, const fleet::Node& node) {
    constexpr const char* component = "app.kubernetes.io/component";
    if (!state.sentinels.empty() || !has_master_component(node.labels)) return {};
    kube::Labels selector = service.selector;
    selector.erase(std::string(kube::pod_name_label));
    selector[component] = node.labels.at(component);
    return selector;
}

}  // namespace

bool may_change_label(const InstanceState& state, std::string_view key) {
    if (std::ranges::count(generated_labels, key) > 0) return false;
    std::map<std::string, std::set<std::string>> values;  // by the owner whose selector is unknown
    for (const kube::Pod* pod : state.pods) {
        const kube::OwnerReference* owner = fleet::controller_of(*pod);
        if (owner == nullptr) continue;
        const auto known = state.owner_selectors.find(owner->name);
        if (owner->kind != "StatefulSet" || known == state.owner_selectors.end())
            values[owner->kind + "/" + owner->name].insert(kube::label(pod->meta, key));
        else if (selector_names(known->second, key))
            return false;
    }
    return std::ranges::none_of(
        values, [](const auto& owner) { return owner.second.size() == 1 && !owner.second.begin()->empty(); });
}

std::vector<std::string> unmatched_keys(const kube::Labels& selector, const kube::Labels& labels) {
    std::vector<std::string> keys;
    for (const auto& [key, value] : selector)
        if (const auto found = labels.find(key); found == labels.end() || found->second != value) keys.push_back(key);
    return keys;
}

std::string selector_text(const kube::Labels& selector) {
    std::string text;
    for (const auto& [key, value] : selector) text += fmt::format("{}{}={}", text.empty() ? "" : ",", key, value);
    return text;
}

kube::Labels selector_for(const InstanceState& state, const kube::Service& service, const fleet::Node& node) {
    const std::vector<std::string> unmatched = unmatched_keys(service.selector, node.labels);
    const auto is_movable = [&](const std::string& key) { return may_change_label(state, key); };
    if (pinned_pod(service).empty()) {
        if (std::ranges::all_of(unmatched, is_movable)) return service.selector;
    } else {
        kube::Labels original = fleet::original_selector(service);
        if (original.empty()) original = unrecorded_selector(state, service, node);
        if (!original.empty() && selects_only(state, original, node)) return original;
    }
    kube::Labels pinned = service.selector;
    for (const std::string& key : unmatched) pinned.erase(key);
    pinned[std::string(kube::pod_name_label)] = node.pod;
    return pinned;
}

}  // namespace redisctl::model
