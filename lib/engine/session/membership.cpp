#include "session/membership.h"

#include "fleet/other_system.h"
#include "model/addresses.h"
#include "session/views.h"

#include <algorithm>
#include <set>
#include <vector>

namespace redisctl {

namespace {

std::set<std::string> secrets_in_environment(const fleet::Instance& instance) {
    std::set<std::string> names;
    for (const kube::Container& container : instance.pods.front()->containers)
        for (const kube::EnvVar& variable : container.env)
            if (!variable.secret_name.empty()) names.insert(variable.secret_name);
    return names;
}

// For Sentinels that are silent, or were reset while their master was gone and so know no live address.
const fleet::Instance* only_instance_sharing_a_secret(const std::vector<fleet::Instance>& instances,
                                                      const fleet::Instance& group) {
    const std::set<std::string> secrets = secrets_in_environment(group);
    std::vector<const fleet::Instance*> found;
    for (const fleet::Instance& instance : instances)
        if (instance.ns == group.ns && !instance.nodes.empty() &&
            std::ranges::any_of(secrets_in_environment(instance),
                                [&](const auto& name) { return secrets.contains(name); }))
            found.push_back(&instance);
    return found.size() == 1 ? found.front() : nullptr;
}

}  // namespace

void Membership::settle(fleet::Inventory& inventory, fleet::Fleet& fleet, bool other_system, Deadline deadline) {
    std::vector<fleet::Instance>& instances = inventory.instances;
    std::vector<fleet::Instance> groups;
    for (const fleet::Instance& instance : instances) {
        const auto is_candidate = [&](const auto& one) { return one.ns == instance.ns && !one.nodes.empty(); };
        if (!instance.nodes.empty() || monitored_.contains({other_system, instance.full_name()}) ||
            std::ranges::none_of(instances, is_candidate))
            continue;
        groups.push_back(instance);
        if (other_system) fleet::mark_as_other(groups.back(), "");
    }
    std::vector<fleet::Call> calls;
    for (const fleet::Instance& group : groups)
        for (const fleet::Node& sentinel : group.sentinels) calls.push_back(sentinel_call(sentinel, "mymaster"));
    const std::vector<fleet::Outcome> outcomes =
        calls.empty() ? std::vector<fleet::Outcome>() : fleet.exec(calls, deadline);
    auto outcome = outcomes.begin();
    for (const fleet::Instance& group : groups) {
        std::vector<redis::SentinelMaster> masters;
        for (size_t i = 0; i < group.sentinels.size(); i++)
            if (const auto view = sentinel_view(*outcome++, "mymaster"))
                masters.insert(masters.end(), view->masters.begin(), view->masters.end());
        const fleet::Instance* instance = model::monitored_instance(instances, group.sentinels.front(), masters);
        const auto is_down = [](const redis::SentinelMaster& master) {
            return redis::has_flag(master.flags, "s_down");
        };
        if (!instance && std::ranges::all_of(masters, is_down))
            instance = only_instance_sharing_a_secret(instances, group);
        if (instance) monitored_[{other_system, group.full_name()}] = instance->full_name();
    }
    for (const auto& [group, instance] : monitored_)
        if (group.first == other_system) fleet::join_sentinels(inventory, group.second, instance);
}

}  // namespace redisctl
