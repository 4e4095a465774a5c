#include "kube/drain_signs.h"

#include <doctest/doctest.h>

using namespace redisctl;

TEST_CASE("Only a taint that drives the pod away is a sign of a drain") {
    kube::K8sNode node;
    node.taints = {{"dedicated", "redis", "NoSchedule"}, {"node.kubernetes.io/memory-pressure", "", "NoSchedule"}};
    CHECK(kube::drain_sign(node, {{"dedicated", "redis", ""}}, kube::Taints::repelling).empty());
    CHECK(kube::drain_sign(node, {{"dedicated", "other", ""}}, kube::Taints::repelling) == "tainted with dedicated");

    const kube::Toleration everything{"", "", "", true};
    CHECK(kube::drain_sign(node, {everything}, kube::Taints::repelling).empty());
    node.taints.push_back({"karpenter.sh/disrupted", "", "NoSchedule"});
    CHECK(kube::drain_sign(node, {everything}, kube::Taints::repelling) == "tainted with karpenter.sh/disrupted");
}

TEST_CASE("A NoSchedule taint evicts a pod only if an autoscaler has set it") {
    const auto sign_of = [](const char* key, const char* effect) {
        kube::K8sNode node;
        node.taints = {{key, "", effect}};
        return kube::drain_sign(node, {}, kube::Taints::evicting);
    };
    CHECK(sign_of("node.cilium.io/agent-not-ready", "NoSchedule").empty());
    CHECK_FALSE(sign_of("maintenance", "NoExecute").empty());
    CHECK_FALSE(sign_of("ToBeDeletedByClusterAutoscaler", "NoSchedule").empty());
}
