#include "changes/executor/sentinel_conditions.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::changes {

namespace {

using redis::Remembered;

std::string address_of(const Remembered& one) {
    return fmt::format("{}:{}", one.host, one.port.value_or(0));
}

// The first wanted address that is unknown or disconnected.
std::string missing(const std::map<std::string, std::string>& wanted, const std::vector<Remembered>& remembered) {
    for (const auto& [address, id] : wanted) {
        const auto found = std::ranges::find_if(remembered, [&](const Remembered& one) {
            return address_of(one) == address || (!id.empty() && one.id == id);
        });
        if (found == remembered.end() || redis::is_unreachable(*found)) return address;
    }
    return {};
}

}  // namespace

Ask sentinel_question(const std::string& node, const std::string& master) {
    Ask ask{node, redis::sentinel_view_requests()};
    for (redis::Request& request : redis::sentinel_memory_requests(master)) ask.requests.push_back(std::move(request));
    return ask;
}

Result<SentinelAnswer> read_sentinel(const Answer& answer, const std::string& master) {
    TRY(answer);
    const auto middle =
        answer->begin() + static_cast<std::ptrdiff_t>(std::min(answer->size(), redis::sentinel_view_requests().size()));
    SentinelAnswer state;
    TRY_ASSIGN(state.view, redis::parse_sentinel_view({answer->begin(), middle}));
    for (const redis::SentinelMaster& one : state.view.masters)
        if (one.name == master) state.master = one;
    if (!state.master) return state;
    TRY_ASSIGN(state.memory, redis::parse_sentinel_memory({middle, answer->end()}));
    return state;
}

std::string what_differs(const SentinelIdle& condition, const SentinelAnswer& state) {
    if (state.view.tilt == true) return condition.node + " is in TILT mode";
    if (state.master && redis::is_failing_over(*state.master))
        return fmt::format("{} is running a failover of {}", condition.node, condition.master);
    return {};
}

std::string what_differs(const SentinelKnows& condition, const SentinelAnswer& state) {
    if (!state.master) return fmt::format("{} does not monitor {}", condition.node, condition.master);
    if (redis::is_unreachable(*state.master))
        return fmt::format("{} has no connection to the master at {}:{} (flags: {})", condition.node,
                           state.master->host, state.master->port.value_or(0), state.master->flags);
    if (const std::string one = missing(condition.replicas, state.memory.replicas); !one.empty())
        return fmt::format("{} has no connection to replica {} yet", condition.node, one);
    if (const std::string one = missing(condition.sentinels, state.memory.sentinels); !one.empty())
        return fmt::format("{} has no connection to Sentinel {} yet", condition.node, one);
    if (condition.quorum && state.memory.quorum_ok != true)
        return fmt::format("SENTINEL CKQUORUM on {}: {}", condition.node, state.memory.quorum_words);
    return {};
}

std::string what_differs(const SentinelForgot& condition, const SentinelAnswer& state) {
    for (const auto* list : {&state.memory.replicas, &state.memory.sentinels})
        for (const Remembered& one : *list)
            if (std::ranges::count(condition.addresses, address_of(one)) > 0)
                return fmt::format("{} still lists {}", condition.node, address_of(one));
    return {};
}

std::string what_differs(const SentinelWatches& condition, const SentinelAnswer& state) {
    const bool same = condition.host.empty() ? !state.master
                                             : state.master && state.master->host == condition.host &&
                                                   state.master->port == condition.port;
    if (same) return {};
    return state.master ? fmt::format("{} monitors {} at {}:{}", condition.node, condition.master, state.master->host,
                                      state.master->port.value_or(0))
                        : fmt::format("{} does not monitor {}", condition.node, condition.master);
}

std::string what_differs(const SentinelSettings& condition, const SentinelAnswer& state) {
    if (!state.master) return fmt::format("{} does not monitor {}", condition.node, condition.master);
    const auto settings = settings_of(*state.master);
    for (const auto& [name, value] : condition.settings) {
        const auto found = settings.find(name);
        if (found == settings.end() || found->second != value)
            return fmt::format("{} has {} {}", condition.node, name,
                               found == settings.end() ? "unknown" : found->second);
    }
    return {};
}

std::map<std::string, std::string> settings_of(const redis::SentinelMaster& master) {
    std::map<std::string, std::string> settings;
    const auto add = [&](const char* name, const std::optional<int64_t>& value) {
        if (value) settings[name] = std::to_string(*value);
    };
    add("quorum", master.quorum);
    add("down-after-milliseconds", master.down_after_ms);
    add("failover-timeout", master.failover_timeout_ms);
    add("parallel-syncs", master.parallel_syncs);
    return settings;
}

}  // namespace redisctl::changes
