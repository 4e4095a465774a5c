#include "kube/temporary/helper_resources.h"

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

using namespace redisctl;

TEST_CASE("helper resources: the strictest bound of all LimitRanges applies") {
    const auto ranges = nlohmann::json::parse(R"({"items": [
        {"spec": {"limits": [{"min": {"cpu": "50m"}, "max": {"cpu": "2", "memory": "48Mi"}}]}},
        {"spec": {"limits": [{"min": {"cpu": "20m"}, "maxLimitRequestRatio": {"memory": "1"}}]}}]})");
    CHECK(kube::small_resources(ranges, {}).dump() ==
          R"({"limits":{"cpu":"200m","memory":"48Mi"},"requests":{"cpu":"50m","memory":"48Mi"}})");
}

TEST_CASE("helper resources: ephemeral storage is declared where the server declares it") {
    const auto server = nlohmann::json::parse(R"({"requests": {"ephemeral-storage": "2Gi"}})");
    CHECK(kube::small_resources({}, server)["limits"].value("ephemeral-storage", "") == "64Mi");
}
