#include "client_config/kubernetes_manifests.h"
#include "kube/objects.h"

#include <doctest/doctest.h>

#include <string>

using namespace redisctl;
using namespace redisctl::clients;

TEST_CASE("HAProxy reaches a pod without a DNS name through a Service of its own") {
    InstanceState instance;
    instance.ns = "shop";
    Upstream upstream;
    for (const std::string name : {"rfr-cache-0", "of-a-deployment"}) {
        fleet::Node& node = instance.nodes.emplace_back();
        node.name = node.pod = name;
        UpstreamNode& backend = upstream.nodes.emplace_back();
        backend.name = name;
        backend.address = {"10.0.0.1", 6379};
        backend.stays = false;
    }
    instance.nodes.front().labels[std::string(kube::pod_name_label)] = "rfr-cache-0";

    const std::string services = name_pods_by_services(instance, upstream);
    CHECK(services.find("name: rfr-cache-0-haproxy\n") != std::string::npos);
    CHECK(services.find("of-a-deployment") == std::string::npos);
    CHECK(upstream.nodes[0].address.host == "rfr-cache-0-haproxy.shop.svc");
    CHECK(upstream.nodes[1].address.host == "10.0.0.1");
}
