// A Job with one pod that helps redisctl for a while. Kubernetes removes it by itself when we were killed: it ends in
// time (activeDeadlineSeconds) and goes seconds later with all that it owns (ttlSecondsAfterFinished).
// https://kubernetes.io/docs/concepts/workloads/controllers/ttlafterfinished/
#pragma once

#include "kube/objects.h"
#include "kube/resource.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <string>

namespace redisctl::kube {

inline constexpr Resource helper_jobs{"batch", "v1", "jobs"};
// On the Job and its pod; its value is the operation.
inline constexpr const char* helper_label = "redisctl.io/operation";

struct HelperJob {
    std::string name, purpose, operation;  // purpose: the value of `temporary_label`
    std::string k8s_node = {};             // where it has to run; empty: anywhere
    Labels labels = {};                    // of the pod, besides ours
    int64_t seconds = 0, gone_after_seconds = 0;
};

// `container`: its name, image, command, and whatever else it needs. The pod is what the strictest Pod Security
// Standard asks for.
nlohmann::json helper_job(const HelperJob& job, nlohmann::json container);

// What makes an object go with the Job: an element of its ownerReferences.
nlohmann::json owned_by_job(const std::string& name, const std::string& uid);

}  // namespace redisctl::kube
