// The pods and Jobs that help redisctl for a while. Kubernetes removes a Job by itself if redisctl is killed: it ends
// in time (activeDeadlineSeconds) and is deleted with all that it owns (ttlSecondsAfterFinished).
// https://kubernetes.io/docs/concepts/workloads/controllers/ttlafterfinished/
#pragma once

#include "kube/client.h"
#include "kube/objects.h"
#include "kube/resource.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <string>

namespace redisctl::kube {

inline constexpr Resource helper_jobs{"batch", "v1", "jobs"};
// On the Job and its pod; its value is the operation.
inline constexpr const char* helper_label = "redisctl.io/operation";

// A pod of the instance. Helpers copy from it what quotas, admission, taints and private registries demand.
struct ModelPod {
    std::string object;     // as the API returns it; empty: unknown
    std::string container;  // the one that runs Redis
};
// A pod that cannot be read leaves the helper with defaults.
ModelPod read_model_pod(Client& client, const Pod& pod, std::string container);

// The metadata and spec of a pod that runs `container` once, with the model's resources, pull secrets, tolerations,
// node selection, account and security contexts. The container gets the model's image if it has none.
nlohmann::json helper_pod(const ModelPod& model, const std::string& purpose, const std::string& operation,
                          nlohmann::json container);

struct HelperJob {
    std::string name, purpose, operation;  // purpose: the value of `temporary_label`
    std::string k8s_node = {};             // where it has to run; empty: anywhere
    Labels labels = {};                    // of the pod, besides ours; with any, it is never Ready
    int64_t seconds = 0, gone_after_seconds = 0;
    ModelPod model = {};
    bool in_other_namespace = false;  // the Job is not in the model pod's namespace
};

// `container`: its name, image, command, and whatever else it needs. The pod is a helper_pod() that also meets the
// strictest Pod Security Standard. Create it with start_helper_job(), which reduces its resources.
nlohmann::json helper_job(const HelperJob& job, nlohmann::json container);

// The ownerReferences entry that has an object garbage-collected with the Job.
nlohmann::json owned_by_job(const std::string& name, const std::string& uid);

}  // namespace redisctl::kube
