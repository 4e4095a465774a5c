// Reaches the pods of a worker whose kubelet is unreachable, through another pod of their instance. A failed
// port-forward says nothing about Redis; this shows what the other pods see, and lets a change use the server.
#pragma once

#include "fleet/fleet.h"
#include "session/context.h"

#include <vector>

namespace redisctl {

// Whether a request to a pod has failed between the API server and the pod's kubelet.
bool is_kubelet_failure(const Error& error);

struct CalledNode {
    const fleet::Instance* instance;
    fleet::Node* node;
};

// ask_with_retry() that repeats such calls through a jump pod. calls[i] goes to nodes[i], in which this sets
// `worker.is_kubelet_unreachable`, and `jump` if that route works.
std::vector<fleet::Outcome> ask_around_kubelets(Context& context, const std::vector<CalledNode>& nodes,
                                                const std::vector<fleet::Call>& calls);

}  // namespace redisctl
