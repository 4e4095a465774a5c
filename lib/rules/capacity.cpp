#include "rules/capacity.h"

#include "redis/statistics.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::rules {

namespace {

constexpr int64_t capacity_mib = int64_t{1} << 20;

int64_t memory_field(const NodeState& node, std::string_view field) {
    return node.view ? redis::info_count(*node.view, field).value_or(0) : 0;
}

}  // namespace

Hint set_maxmemory(const Findings& hints, const InstanceState& state, const NodeState& node, int64_t bytes) {
    const int64_t limit = memory_field(node, "maxmemory");
    const auto has_same = [&](const NodeState& other) { return memory_field(other, "maxmemory") == limit; };
    if (limit > 0 && std::ranges::all_of(state.nodes, has_same)) return hints.command("config set", "maxmemory", bytes);
    return hints.command("config set", "maxmemory", bytes, "--node", node.name);
}

std::string more_memory_hint(const Findings& hints, const InstanceState& state, const NodeState& node) {
    const int64_t needed = std::max(memory_field(node, "maxmemory"), memory_field(node, "used_memory"));
    const int64_t larger = (needed / 4 * 5 / capacity_mib + 1) * capacity_mib;
    // A save can double the usage. In a pod, the server reports the machine's memory, not the container's limit.
    const bool has_room = node.pod.empty() && larger <= memory_field(node, "total_system_memory") / 2;
    if (has_room && node.is_master()) return set_maxmemory(hints, state, node, larger);
    return "add memory and raise maxmemory, or delete large keys: " + hints.command("bigkeys");
}

std::string larger_backlog(const redis::NodeView& master, int64_t bytes_per_second) {
    constexpr int64_t seconds = 120;
    const int64_t size = master.backlog_size.value_or(capacity_mib);
    int64_t bytes = std::max(4 * size, seconds * bytes_per_second);
    // The backlog counts towards maxmemory, so it displaces keys.
    const int64_t limit = redis::info_count(master, "maxmemory").value_or(0);
    if (limit > 0) bytes = std::min(bytes, std::max(limit / 4, 2 * size));
    return fmt::format("{}mb", (bytes + capacity_mib - 1) / capacity_mib);
}

}  // namespace redisctl::rules
