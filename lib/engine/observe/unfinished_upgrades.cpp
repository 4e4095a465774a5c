#include "observe/unfinished_upgrades.h"

#include "base/text.h"
#include "kube/rollout.h"
#include "kube/rollout_note.h"

#include <map>
#include <set>
#include <string>

namespace redisctl::observe {

namespace {

constexpr Millis rollout_timeout{15'000};

// A Role may allow `get` without `list`. Only an observation that reads the workloads spends requests on that.
std::set<std::string> sets_to_read(const InstanceState& state) {
    std::set<std::string> names(state.sets_in_upgrade.begin(), state.sets_in_upgrade.end());
    if (!state.kubernetes) return names;
    if (state.kubernetes->workloads) {
        for (const kube::StatefulSet& set : *state.kubernetes->workloads)
            if (set.meta.annotations.contains(kube::upgrade_annotation)) names.insert(set.meta.name);
        return names;
    }
    for (const kube::Pod* pod : state.pods)
        for (const kube::OwnerReference& owner : pod->meta.owners)
            if (owner.controller && owner.kind == "StatefulSet") names.insert(owner.name);
    return names;
}

model::UnfinishedUpgrade upgrade_in(const kube::Rollout& rollout) {
    model::UnfinishedUpgrade upgrade{rollout.set.meta.name};
    const Result<kube::PreviousSet> before = kube::read_note(upgrade.stateful_set, rollout.note);
    if (!before) return upgrade;
    upgrade.from = printable(before->image);
    if (const kube::Container* container = rollout.find(before->container)) upgrade.to = printable(container->image);
    return upgrade;
}

}  // namespace

std::vector<model::UnfinishedUpgrade> read_unfinished_upgrades(Context& context, const InstanceState& state) {
    if (context.client() == nullptr) return {};
    const Deadline deadline = Deadline::after(rollout_timeout);
    std::map<std::string, kube::Reading<kube::Rollout>> readings;
    for (const std::string& name : sets_to_read(state))
        readings.emplace(name, kube::read_rollout(*context.client(), state.ns, name, deadline));
    std::vector<model::UnfinishedUpgrade> upgrades;
    for (auto& [name, reading] : readings) {
        const Result<kube::Rollout> rollout = kube::await(*context.client(), reading, deadline);
        if (rollout && !rollout->note.empty()) upgrades.push_back(upgrade_in(*rollout));
        if (!rollout && rollout.error().code != ErrorCode::not_found)
            upgrades.push_back({.stateful_set = name, .unreadable = rollout.error()});
    }
    return upgrades;
}

}  // namespace redisctl::observe
