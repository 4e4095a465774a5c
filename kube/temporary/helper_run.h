// Starts a helper Job with small resources, and follows its pod. The API server accepts a Job even if a quota or a
// policy rejects its pod; only an Event of the Job says so.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "kube/client.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <optional>
#include <string>

namespace redisctl::kube {

struct HelperRun {
    std::string ns, name, operation;
    std::string uid = {};  // of the Job; empty: not known to exist
    TimePoint created_at = {};
};

// Creates `job`, a helper_job(), and waits until it has a pod. The caller deletes `run.uid`, also after an error.
// If the namespace's LimitRanges cannot be read and the small pod is not admitted, the server's resources are tried.
// Errors: refused (POD_REJECTED), with the cluster's words; timeout (NOT_STARTED); those of the API.
Result<void> start_helper_job(Client& client, const nlohmann::json& job, HelperRun& run, Deadline deadline);

struct HelperPodState {
    bool exists = false, ready = false;
    std::string ip;
    std::optional<int64_t> exit_code;
    std::string message;  // the termination message, or why the pod is not running
};

// Errors: refused (POD_REJECTED), if the kubelet has rejected the pod; those of the API.
Result<HelperPodState> read_helper_pod(Client& client, const HelperRun& run);

// What to look at after admission has rejected a temporary pod.
std::string admission_hint(const std::string& ns);

}  // namespace redisctl::kube
