// Whether a pod is about to be evicted from its Kubernetes node, judged by the node's cordon and taints.
// https://kubernetes.io/docs/concepts/scheduling-eviction/taint-and-toleration/
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "kube/client.h"
#include "kube/objects.h"

#include <cstdint>
#include <string>
#include <vector>

namespace redisctl::kube {

struct Toleration {
    std::string key, value, effect;  // an empty key or effect matches all
    bool any_value = false;          // operator Exists
    bool expires = false;            // tolerationSeconds: the pod is evicted later
};

// Whether the taint asks a pod with these tolerations to leave, now or later.
bool repels(const Taint& taint, const std::vector<Toleration>& tolerations);

// Lists of pods leave the tolerations out. Errors: those of the API.
Result<std::vector<Toleration>> read_tolerations(Client& client, const std::string& ns, const std::string& pod,
                                                 Deadline deadline);

// A NoSchedule taint evicts nothing, and a network agent sets one while it restarts. It is a reason not to choose the
// node, but not to leave it.
enum class Taints : uint8_t { evicting, repelling };

// "cordoned" or "tainted with KEY"; empty if a pod with these tolerations may stay. A tolerated taint marks a dedicated
// node, and the taints for a node's conditions come and go, so neither counts.
std::string drain_sign(const K8sNode& node, const std::vector<Toleration>& tolerations, Taints counted);

// The same for a pod, which is read only if the node has taints. Errors: those of the API.
Result<std::string> read_drain_sign(Client& client, const K8sNode& node, const std::string& ns, const std::string& pod,
                                    Taints counted, Deadline deadline);

// Whether a Ready node that is not being drained could take the pod, judged by taints alone. Errors: those of the API.
Result<bool> has_schedulable_node(Client& client, const std::string& ns, const std::string& pod, Deadline deadline);

}  // namespace redisctl::kube
