#include "observe/unfinished_upgrades.h"

#include "kube/rollout.h"

#include <algorithm>
#include <map>

namespace redisctl::observe {

namespace {

constexpr Millis left_read_in{15'000};

bool is_known_without_upgrade(const InstanceState& state, const std::string& name) {
    if (!state.kubernetes || !state.kubernetes->workloads) return false;
    return std::ranges::any_of(*state.kubernetes->workloads, [&](const kube::StatefulSet& set) {
        return set.meta.name == name && !set.meta.annotations.contains(kube::upgrade_annotation);
    });
}

}  // namespace

rules::Rollouts read_unfinished_upgrades(Context& context, const InstanceState& state) {
    if (context.client() == nullptr) return {};
    const Deadline deadline = Deadline::after(left_read_in);
    std::map<std::string, kube::Reading<kube::Rollout>> readings;
    for (const kube::Pod* pod : state.pods)
        for (const kube::OwnerReference& owner : pod->meta.owners)
            if (owner.controller && owner.kind == "StatefulSet" && !readings.contains(owner.name) &&
                !is_known_without_upgrade(state, owner.name))
                readings.emplace(owner.name, kube::read_rollout(*context.client(), pod->meta.ns, owner.name, deadline));
    rules::Rollouts rollouts;
    for (auto& [name, reading] : readings) rollouts.emplace(name, kube::await(*context.client(), reading, deadline));
    return rollouts;
}

}  // namespace redisctl::observe
