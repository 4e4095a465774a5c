#include "base/json_values.h"
#include "changes/plan/plan.h"
#include "model/isolation.h"
#include "rules/initial_master.h"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace redisctl::changes {

MergePatch merge_patch_of(const SetPartition& partition) {
    nlohmann::ordered_json patch;
    patch["metadata"]["annotations"][rules::held_back_annotation] = text_or_null(partition.holds ? "true" : "");
    nlohmann::ordered_json& rolling_update = patch["spec"]["updateStrategy"]["rollingUpdate"];  // null removes it
    if (partition.holds) rolling_update["partition"] = 1;
    return {"apps", "v1", "statefulsets", partition.ns, partition.stateful_set, patch.dump(), ""};
}

std::vector<MergePatch> merge_patches_of(const SetIsolation& isolation) {
    nlohmann::ordered_json of_pod, of_service;
    of_pod["metadata"]["labels"][model::admission_label] = text_or_null(isolation.isolates ? "true" : "");
    of_service["spec"]["selector"] = of_pod["metadata"]["labels"];
    std::vector<MergePatch> patches;
    patches.reserve(isolation.pods.size() + isolation.services.size());
    for (const std::string& pod : isolation.pods)
        patches.push_back({"", "v1", "pods", isolation.ns, pod, of_pod.dump(), ""});
    for (const std::string& service : isolation.services)
        patches.push_back({"", "v1", "services", isolation.ns, service, of_service.dump(), ""});
    if (!isolation.isolates) std::ranges::reverse(patches);
    return patches;
}

}  // namespace redisctl::changes
