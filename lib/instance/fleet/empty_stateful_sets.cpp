#include "fleet/empty_stateful_sets.h"

#include "fleet/grouping.h"
#include "fleet/process.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace redisctl::fleet {

namespace {

std::vector<Member> servers_without_pods(const std::vector<kube::StatefulSet>& sets,
                                         const std::vector<kube::Pod>& pods) {
    std::set<std::pair<std::string, std::string>> with_pods;
    for (const kube::Pod& pod : pods) with_pods.emplace(pod.meta.ns, workload(pod));
    std::vector<Member> members;
    for (const kube::StatefulSet& set : sets) {
        if (!set.first_pod || set.meta.terminating || with_pods.contains({set.meta.ns, set.meta.name})) continue;
        std::vector<Process> found = processes(*set.first_pod);
        if (!found.empty() && found.front().kind == NodeKind::redis)
            members.push_back({&*set.first_pod, std::move(found)});
    }
    return members;
}

}  // namespace

void add_empty_stateful_sets(Inventory& inventory, const std::vector<kube::StatefulSet>& sets,
                             const std::vector<kube::Service>& services) {
    std::vector<Member> members = servers_without_pods(sets, inventory.pods->servers);
    if (members.empty()) return;
    // The running instances keep their names and members, so this grouping only places the missing pods.
    std::map<const kube::Pod*, size_t> instance_of;
    std::set<std::string> names;
    for (size_t i = 0; i < inventory.instances.size(); i++) {
        names.insert(inventory.instances[i].full_name());
        for (const kube::Pod* pod : inventory.instances[i].pods) {
            instance_of.emplace(pod, i);
            members.push_back({pod, processes(*pod)});
        }
    }
    const auto exists = [&](const Member& member) { return instance_of.contains(member.pod); };
    for (const Group& group : group_members(std::move(members), services)) {
        const auto existing = std::ranges::find_if(group.members, exists);
        const bool is_new = existing == group.members.end();
        Instance& instance =
            is_new ? inventory.instances.emplace_back() : inventory.instances[instance_of.at(existing->pod)];
        for (const Member& member : group.members)
            if (!exists(member)) instance.empty_stateful_sets.push_back(workload(*member.pod));
        if (!is_new) continue;
        instance.ns = group.ns;
        instance.name = group.name;
        instance.listed_pods = inventory.pods;
        if (!names.insert(instance.full_name()).second) instance.name = instance.empty_stateful_sets.front();
    }
}

}  // namespace redisctl::fleet
