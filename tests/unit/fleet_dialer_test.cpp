#include "fleet/dialer.h"
#include "kube/client.h"

#include <doctest/doctest.h>

#include <chrono>

using namespace redisctl;
using namespace std::chrono_literals;

TEST_CASE("A plain host's system may move to pods that only a port-forward reaches") {
    net::Loop loop;
    kube::Client cluster(loop, {}, 1s);
    const fleet::Dialer dialer(loop, nullptr, fleet::Via::automatic, &cluster);
    fleet::Node host, pod;
    pod.pod = "redis-0";
    pod.of_other_system = true;
    CHECK_FALSE(dialer.forwards(host));
    CHECK(dialer.forwards(pod));
    CHECK(dialer.connect_timeout(pod) > dialer.connect_timeout(host));
}
