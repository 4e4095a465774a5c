#include "checks/memory_budget.h"

#include <doctest/doctest.h>

#include <cstdint>
#include <optional>
#include <string>

using namespace redisctl;
using namespace redisctl::changes;

namespace {

constexpr int64_t mib = 1 << 20;
using Cause = MemoryShortage::Cause;

MemoryUsage holding(int64_t data, int64_t maxmemory = 0, const char* policy = "noeviction") {
    return {maxmemory * mib, policy, data * mib, data * mib, data * mib, data * mib};
}

MemoryBudget master_and_replica(int64_t data) {
    return {{{.name = "master", .usage = holding(data)}, {.name = "replica", .usage = holding(data)}}};
}

std::optional<Cause> cause(const MemoryBudget& budget, const MemoryNeed& next = {}) {
    const std::optional<MemoryShortage> shortage = budget.shortage(next);
    return shortage ? std::optional(shortage->cause) : std::nullopt;
}

}  // namespace

TEST_CASE("The smallest limit of all nodes is the budget") {
    MemoryBudget budget = master_and_replica(10);
    CHECK_FALSE(budget.is_limited());
    budget.nodes[0].usage = holding(10, 1000);
    budget.nodes[1].container_limit = 200 * mib;
    CHECK(budget.check("memory", {50 * mib}).verdict == Verdict::ok);
    CHECK(budget.check("memory", {120 * mib}).verdict == Verdict::warn);
    CHECK(budget.check("memory", {160 * mib}).verdict == Verdict::block);
    CHECK(budget.check("memory", {160 * mib}).node == "replica");
    CHECK(budget.check("memory", {50 * mib, 50 * mib}).verdict == Verdict::block);
    budget.nodes[0].why_limit_unknown = "forbidden";
    CHECK(budget.check("memory", {mib}).verdict == Verdict::unknown);
}

TEST_CASE("A replica that lags or is silent will hold what the master holds") {
    MemoryBudget budget = master_and_replica(90);
    budget.nodes[1].container_limit = 100 * mib;
    budget.nodes[1].usage = holding(1);
    CHECK(cause(budget) == Cause::data);
    budget.nodes[1].usage.reset();
    budget.is_overridden = true;
    CHECK(cause(budget) == Cause::data);
}

TEST_CASE("Buffers, deleted keys and a fork are shortages that may pass") {
    MemoryBudget budget = master_and_replica(50);
    budget.nodes[0].container_limit = 100 * mib;
    MemoryUsage& usage = *budget.nodes[0].usage;
    CHECK_FALSE(cause(budget));
    usage.is_forking = true;
    CHECK(cause(budget) == Cause::fork);
    usage.resident = 90 * mib;
    CHECK(cause(budget) == Cause::buffers);
    usage.is_freeing = true;
    CHECK(cause(budget) == Cause::freeing);
}

TEST_CASE("A container must have room for the tables of keys to double") {
    MemoryBudget budget = master_and_replica(0);
    budget.nodes[0].container_limit = 128 * mib;
    redis::InfoFields info{{"maxmemory", "0"}, {"used_memory", std::to_string(100 * mib)}};
    info["db0"] = "keys=600000,expires=600000";
    budget.nodes[0].usage = memory_usage_of(info);
    CHECK_FALSE(cause(budget));
    info["db0"] = "keys=1000000,expires=1000000";
    budget.nodes[0].usage = memory_usage_of(info);
    CHECK(cause(budget) == Cause::data);
    CHECK_FALSE(memory_usage_of({{"used_memory", "1"}}));
}

TEST_CASE("A nearly full master keeps half of its room, and a cache needs none") {
    MemoryBudget budget = master_and_replica(0);
    budget.nodes[0].usage = holding(960, 1000);
    CHECK(cause(budget) == Cause::data);
    budget.nodes[0].initial = budget.nodes[0].usage;
    CHECK_FALSE(cause(budget, {15 * mib}));
    CHECK(cause(budget, {25 * mib}) == Cause::data);
    budget.nodes[0].usage = holding(1000, 1000, "allkeys-lru");
    CHECK_FALSE(cause(budget, {mib}));
}
