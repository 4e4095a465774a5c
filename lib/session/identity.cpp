#include "session/identity.h"

#include "base/sha256.h"

namespace redisctl {

std::set<std::string> object_uids(const fleet::Instance& instance) {
    std::set<std::string> uids;
    for (const auto* nodes : {&instance.nodes, &instance.sentinels})
        for (const fleet::Node& node : *nodes)
            if (!node.of_other_system) uids.insert(node.uid);
    for (const kube::Service& service : instance.services) uids.insert(service.meta.uid);
    uids.erase("");
    return uids;
}

std::vector<std::string> kubernetes_identity(Context& context, const fleet::Instance& instance) {
    if (!context.in_kubernetes()) return {};
    const kube::ClusterConfig& cluster = context.client()->config();
    std::set<std::string> identity = object_uids(instance);
    identity.insert("cluster:" + sha256_of(cluster.server + "\n" + cluster.ca_pem));
    return {identity.begin(), identity.end()};
}

changes::SystemId identify(Context& context, const fleet::Instance& instance, const topology::Picture& picture) {
    changes::SystemId id = changes::system_of(instance, picture);
    id.context = context.kube_context();
    id.identity = kubernetes_identity(context, instance);
    return id;
}

}  // namespace redisctl
