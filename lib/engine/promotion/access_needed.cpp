#include "promotion/access_needed.h"

#include "changes/lock/lease_lock.h"
#include "kube/resource.h"
#include "promotion/switch_input.h"

#include <set>
#include <string>
#include <utility>

namespace redisctl::failover {

std::vector<kube::Access> access_needed(const InstanceState& state, const SwitchOptions& options) {
    namespace resource = kube::resource;
    const std::string& ns = state.ns;
    const std::string lease = LeaseLock::lease_name(state.name);
    std::vector<kube::Access> needed = {kube::access_to("get", resource::leases, ns, lease),
                                        kube::access_to("create", resource::leases, ns, ""),
                                        kube::access_to("update", resource::leases, ns, lease)};
    if (const auto master = state.index_of(state.masters.current); master && options.delete_old_pod)
        needed.push_back(kube::access_to("delete", resource::pods, ns, state.nodes[*master].pod));
    if (!options.move_services) return needed;
    std::set<std::string> services, pods;
    // The target is not chosen yet, but the same objects change for every candidate.
    for (const std::string& name : state.names()) {
        if (name == state.masters.current) continue;
        const SwitchInput input = switch_input_for(state, name);
        for (const MovedService& service : input.services) {
            services.insert(service.name);
            if (!service.pod_to_label.empty()) pods.insert(service.pod_to_label);
        }
        if (!input.labels.empty()) pods.insert({input.old.pod, input.target.pod});
    }
    for (const char* verb : {"get", "patch"}) {
        for (const std::string& service : services)
            needed.push_back(kube::access_to(verb, resource::services, ns, service));
        for (const std::string& pod : pods) needed.push_back(kube::access_to(verb, resource::pods, ns, pod));
    }
    if (!services.empty() || !pods.empty())
        for (const char* verb : {"list", "watch"})
            needed.push_back(kube::access_to(verb, resource::endpoint_slices, ns, ""));
    return needed;
}

observe::AccessNeeded access_for(SwitchOptions options) {
    return [options = std::move(options)](const InstanceState& state) { return access_needed(state, options); };
}

}  // namespace redisctl::failover
