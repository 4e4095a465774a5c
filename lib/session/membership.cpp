#include "session/membership.h"

#include "fleet/other_system.h"
#include "session/views.h"
#include "topology/addresses.h"

#include <algorithm>
#include <vector>

namespace redisctl {

void Membership::settle(fleet::Inventory& inventory, fleet::Fleet& fleet, bool other_system, Deadline deadline) {
    std::vector<fleet::Instance>& instances = inventory.instances;
    std::vector<fleet::Instance> groups;
    for (const fleet::Instance& instance : instances) {
        const auto is_candidate = [&](const fleet::Instance& one) {
            return one.ns == instance.ns && !one.nodes.empty();
        };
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
        if (const fleet::Instance* instance = topology::monitored_instance(instances, group.sentinels.front(), masters))
            monitored_[{other_system, group.full_name()}] = instance->full_name();
    }
    for (const auto& [group, instance] : monitored_)
        if (group.first == other_system) fleet::join_sentinels(inventory, group.second, instance);
}

}  // namespace redisctl
