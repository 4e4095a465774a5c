#include "kube/drain_signs.h"

#include "base/text.h"
#include "kube/json_fields.h"
#include "kube/list_reader.h"
#include "kube/reads.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <string_view>

namespace redisctl::kube {

namespace {

// Cluster Autoscaler and Karpenter drain such a node, whatever its pods tolerate.
bool is_autoscaler_taint(const Taint& taint) {
    return taint.key == "ToBeDeletedByClusterAutoscaler" || taint.key.starts_with("karpenter.sh/disrupt");
}

bool is_tolerated(const Taint& taint, const std::vector<Toleration>& tolerations) {
    return std::ranges::any_of(tolerations, [&](const Toleration& toleration) {
        const bool has_key = toleration.key.empty() || toleration.key == taint.key;
        const bool has_effect = toleration.effect.empty() || toleration.effect == taint.effect;
        const bool has_value = toleration.any_value || toleration.value == taint.value;
        return has_key && has_effect && has_value && !toleration.expires;
    });
}

Result<std::vector<Toleration>> parse_tolerations(std::string_view text) {
    TRY_ASSIGN(const nlohmann::json pod, read_object(text, "Pod", true));
    std::vector<Toleration> tolerations;
    for (const nlohmann::json& one : list_at(member(pod, "spec"), "tolerations"))
        tolerations.push_back({text_at(one, "key"), text_at(one, "value"), text_at(one, "effect"),
                               text_at(one, "operator") == "Exists", member(one, "tolerationSeconds").is_number()});
    return tolerations;
}

}  // namespace

bool repels(const Taint& taint, const std::vector<Toleration>& tolerations) {
    return is_autoscaler_taint(taint) || !is_tolerated(taint, tolerations);
}

Result<std::vector<Toleration>> read_tolerations(Client& client, const std::string& ns, const std::string& pod,
                                                 Deadline deadline) {
    return await(client, read_one(client, resource::pods, ns, pod, deadline, parse_tolerations), deadline);
}

std::string drain_sign(const K8sNode& node, const std::vector<Toleration>& tolerations, Taints counted) {
    if (node.unschedulable) return "cordoned";
    for (const Taint& taint : node.taints) {
        if (taint.effect == "PreferNoSchedule" || taint.key.starts_with("node.kubernetes.io/")) continue;
        if (counted == Taints::evicting && taint.effect != "NoExecute" && !is_autoscaler_taint(taint)) continue;
        if (repels(taint, tolerations)) return "tainted with " + taint.key;
    }
    return {};
}

Result<std::string> read_drain_sign(Client& client, const K8sNode& node, const std::string& ns, const std::string& pod,
                                    Taints counted, Deadline deadline) {
    std::string untolerated = drain_sign(node, {}, counted);
    if (untolerated.empty() || node.unschedulable) return untolerated;
    TRY_ASSIGN(const auto tolerations, read_tolerations(client, ns, pod, deadline));
    return drain_sign(node, tolerations, counted);
}

Result<bool> has_schedulable_node(Client& client, const std::string& ns, const std::string& pod, Deadline deadline) {
    TRY_ASSIGN(const auto tolerations, read_tolerations(client, ns, pod, deadline));
    const auto accepts_pod = [&](const K8sNode& node) {
        return node.ready == "True" && drain_sign(node, tolerations, Taints::repelling).empty();
    };
    // Node objects are large, and the first page usually decides.
    const std::string first_page = "?limit=20&fieldSelector=spec.unschedulable%3Dfalse";
    for (std::string query = first_page;;) {
        TRY_ASSIGN(const std::string body, ask(client, list_question(resource::k8s_nodes, {}, query), deadline));
        TRY_ASSIGN(const Page<K8sNode> page, parse_k8s_nodes(body));
        if (std::ranges::any_of(page.items, accepts_pod)) return true;
        if (page.next.empty()) return false;
        query = first_page + "&continue=" + url_escaped(page.next);
    }
}

}  // namespace redisctl::kube
