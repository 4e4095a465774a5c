#include "session/identity.h"

#include "base/sha256.h"

namespace redisctl {

std::set<std::string> object_uids(const InstanceState& state) {
    std::set<std::string> uids;
    for (const ProcessState* node : state.processes())
        if (!node->of_other_system) uids.insert(node->uid);
    for (const kube::Service& service : state.services) uids.insert(service.meta.uid);
    uids.erase("");
    return uids;
}

std::vector<std::string> kubernetes_identity(Context& context, const InstanceState& state) {
    if (!context.in_kubernetes()) return {};
    const kube::ClusterConfig& cluster = context.client()->config();
    std::set<std::string> identity = object_uids(state);
    identity.insert("cluster:" + sha256_of(cluster.server + "\n" + cluster.ca_pem));
    return {identity.begin(), identity.end()};
}

changes::SystemId identify(Context& context, const InstanceState& state) {
    changes::SystemId id = changes::system_of(state);
    id.context = context.kube_context();
    id.identity = kubernetes_identity(context, state);
    return id;
}

}  // namespace redisctl
