#include "promotion/access_needed.h"
#include "tests/unit/healthy_instance.h"

#include <doctest/doctest.h>

#include <set>
#include <string>

using namespace redisctl;
using namespace redisctl::failover;
using namespace redisctl::testing;

TEST_CASE("Rights are asked for what the plan will do, and nothing else") {
    const auto needed = [](const InstanceState& state, const SwitchOptions& options = {}) {
        std::set<std::string> result;
        for (const kube::Access& one : access_needed(state, options))
            result.insert(one.verb + " " + one.resource + (one.name.empty() ? "" : "/" + one.name));
        return result;
    };
    HealthyInstance world;
    std::set<std::string> lease = {"create leases", "get leases/redisctl-redis", "update leases/redisctl-redis"};
    std::set<std::string> services = lease;
    services.insert({"get services/redis", "patch services/redis", "get services/redis-master",
                     "patch services/redis-master", "list endpointslices", "watch endpointslices"});
    CHECK(needed(world.state) == services);
    SwitchOptions options;
    options.move_services = false;
    CHECK(needed(world.state, options) == lease);
}
