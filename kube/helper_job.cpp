#include "kube/helper_job.h"

#include "kube/own_objects.h"

#include <nlohmann/json.hpp>

#include <utility>

namespace redisctl::kube {

using nlohmann::json;

json helper_job(const HelperJob& job, json container) {
    json labels{{"app.kubernetes.io/managed-by", "redisctl"},
                {temporary_label, job.purpose},
                {helper_label, job.operation},
                // A mesh's proxy would keep the Job from ending.
                {"sidecar.istio.io/inject", "false"}};
    json metadata{{"name", job.name}, {"labels", labels}};
    for (const auto& [key, value] : job.labels) labels[key] = value;
    container["securityContext"] = {{"allowPrivilegeEscalation", false}, {"capabilities", {{"drop", {"ALL"}}}}};
    json spec{{"restartPolicy", "Never"},
              {"automountServiceAccountToken", false},
              {"terminationGracePeriodSeconds", 1},
              {"enableServiceLinks", false},
              {"securityContext",
               {{"runAsNonRoot", true}, {"runAsUser", 65534}, {"seccompProfile", {{"type", "RuntimeDefault"}}}}},
              {"containers", json::array({std::move(container)})}};
    if (!job.k8s_node.empty()) spec["nodeName"] = job.k8s_node;
    return {{"apiVersion", "batch/v1"},
            {"kind", "Job"},
            {"metadata", std::move(metadata)},
            {"spec",
             {{"backoffLimit", 0},
              {"activeDeadlineSeconds", job.seconds},
              {"ttlSecondsAfterFinished", job.gone_after_seconds},
              {"template",
               {{"metadata", {{"labels", std::move(labels)}, {"annotations", {{"linkerd.io/inject", "disabled"}}}}},
                {"spec", std::move(spec)}}}}}};
}

json owned_by_job(const std::string& name, const std::string& uid) {
    return {{"apiVersion", "batch/v1"}, {"kind", "Job"}, {"name", name}, {"uid", uid}};
}

}  // namespace redisctl::kube
