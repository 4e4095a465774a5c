#include "kube/drain_signs.h"

#include <doctest/doctest.h>

using namespace redisctl;

TEST_CASE("Only a taint that drives the pod away is a sign of a drain") {
    kube::K8sNode node;
    node.taints = {{"dedicated", "redis", "NoSchedule"}, {"node.kubernetes.io/memory-pressure", "", "NoSchedule"}};
    CHECK(kube::drain_sign(node, {{"dedicated", "redis", ""}}).empty());
    CHECK(kube::drain_sign(node, {{"dedicated", "other", ""}}) == "tainted with dedicated");

    const kube::Toleration everything{"", "", "", true};
    CHECK(kube::drain_sign(node, {everything}).empty());
    node.taints.push_back({"karpenter.sh/disrupted", "", "NoSchedule"});
    CHECK(kube::drain_sign(node, {everything}) == "tainted with karpenter.sh/disrupted");
}
