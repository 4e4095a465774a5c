#include "drill/isolation.h"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

using namespace redisctl;

TEST_CASE("The NetworkPolicy of a drill admits clients outside the cluster") {
    const auto kept_out = nlohmann::json::parse(R"([{"key": "app", "operator": "NotIn", "values": ["helper"]}])");
    const nlohmann::json spec = drill::isolation_spec("redis-0", kept_out, {"", "10.1.2.3", "fd00::3"});
    auto peers = nlohmann::json::parse(R"([
        {"namespaceSelector": {}, "podSelector": {}},
        {"ipBlock": {"cidr": "0.0.0.0/0", "except": ["10.1.2.3/32"]}},
        {"ipBlock": {"cidr": "::/0", "except": ["fd00::3/128"]}}])");
    peers[0]["podSelector"]["matchExpressions"] = kept_out;
    CHECK(spec.at("ingress").at(0).at("from").dump() == peers.dump());
    CHECK(spec.at("egress").at(0).at("to").dump() == peers.dump());
}
