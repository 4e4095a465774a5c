#include "kube/reads.h"

#include "base/text.h"

namespace redisctl::kube {

Reading<Pod> read_pod(Client& client, const std::string& ns, const std::string& name, Deadline deadline) {
    return read_one(client, resource::pods, ns, name, deadline, parse_pod);
}

Reading<PodCondition> read_pod_condition(Client& client, const std::string& ns, const std::string& name,
                                         Deadline deadline) {
    return read_one(client, resource::pods, ns, name, deadline, parse_pod_condition);
}

Reading<Service> read_service(Client& client, const std::string& ns, const std::string& name, Deadline deadline) {
    return read_one(client, resource::services, ns, name, deadline, parse_service);
}

Reading<SecretObject> read_secret(Client& client, const std::string& ns, const std::string& name, Deadline deadline) {
    return read_one(client, resource::secrets, ns, name, deadline, parse_secret);
}

Reading<StatefulSet> read_stateful_set(Client& client, const std::string& ns, const std::string& name,
                                       Deadline deadline) {
    return read_one(client, resource::stateful_sets, ns, name, deadline, parse_stateful_set);
}

Reading<K8sNode> read_k8s_node(Client& client, const std::string& name, Deadline deadline) {
    return read_one(client, resource::k8s_nodes, "", name, deadline, parse_k8s_node);
}

Question slices_question(const std::string& ns, const std::string& service) {
    return list_question(resource::endpoint_slices, ns,
                         "?labelSelector=" + url_escaped("kubernetes.io/service-name=" + service));
}

Reading<Page<EndpointSlice>> read_endpoint_slices_of(Client& client, const std::string& ns, const std::string& service,
                                                     Deadline deadline) {
    return {std::make_unique<Request>(client, slices_question(ns, service), deadline), parse_endpoint_slices};
}

}  // namespace redisctl::kube
