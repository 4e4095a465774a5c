#include "harden/self_fence.h"

#include "base/hint.h"
#include "base/text.h"
#include "harden/extra_flags.h"
#include "kube/failover_wishes.h"
#include "observe/operators.h"
#include "output/json_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace redisctl::harden {

namespace {

struct FenceSetting {
    std::string_view name, value;
};
constexpr FenceSetting min_replicas{"min-replicas-to-write", "1"};
constexpr FenceSetting max_lag{"min-replicas-max-lag", "5"};
constexpr std::array fence_settings{min_replicas, max_lag};

std::string config_line(const FenceSetting& setting) {
    return fmt::format("{} {}", setting.name, setting.value);
}

FenceFile yaml_file(std::string destination, const Json& values) {
    return {std::move(destination), values, output::yaml_text(values)};
}

Result<FenceFile> fence_for_operator(kube::Client& client, const InstanceState& state) {
    const std::string name = observe::failover_name(state);
    TRY_ASSIGN(kube::FailoverWishes spec,
               kube::read_now(client, Deadline::after(Millis(15'000)), kube::read_failover_wishes, state.ns, name));
    for (const FenceSetting& setting : fence_settings) {
        std::erase_if(spec.redis_config, [&](const std::string& line) { return line.starts_with(setting.name); });
        spec.redis_config.push_back(config_line(setting));
    }
    return yaml_file("RedisFailover " + name, {{"spec", {{"redis", {{"customConfig", spec.redis_config}}}}}});
}

}  // namespace

std::optional<Error> why_no_self_fence(const InstanceState& state) {
    const int64_t replicas = std::ssize(state.nodes) + state.missing_pods - 1;
    if (replicas >= 2) return std::nullopt;
    return Error{ErrorCode::refused,
                 fmt::format("the self-fence needs two replicas, and {} has {}", state.full_name(), replicas),
                 "with fewer, the master would refuse writes whenever its replica restarts",
                 state.ns.empty() ? std::string("add a replica") : Hint("scale replicas", 3).text(),
                 "TOO_FEW_REPLICAS"};
}

bool has_self_fence(const InstanceState& state) {
    return std::ranges::all_of(state.nodes, [](const NodeState& node) {
        return !node.view || (node.number(min_replicas.name) > 0 && node.number(max_lag.name) > 0);
    });
}

std::string self_fence_explanation() {
    return fmt::format(
        "With {} and {}, a master that is cut off from its replicas refuses writes after about 5 s, so that a failover "
        "discards few. The price: it also refuses writes while no replica is in sync, as after a restart that needs a "
        "full resync.",
        config_line(min_replicas), config_line(max_lag));
}

std::vector<std::string> with_self_fence(std::vector<std::string> flags) {
    for (const FenceSetting& setting : fence_settings) {
        const std::string flag = fmt::format("--{}", setting.name);
        const auto present = std::ranges::find(flags, flag);
        if (present == flags.end() || present + 1 == flags.end()) {
            flags.insert(flags.end(), {flag, std::string(setting.value)});
            continue;
        }
        std::string& value = *(present + 1);
        const bool is_stricter = setting.name == min_replicas.name && parse_int(value) > 1;
        if (!is_stricter) value = setting.value;
    }
    return flags;
}

Result<FenceFile> self_fence_file(kube::Client* client, const InstanceState& state) {
    if (client != nullptr && state.traits().has_operator()) return fence_for_operator(*client, state);
    // Bitnami's charts with Sentinel start every pod as a `replica`.
    if (client != nullptr && !state.traits().sentinel_values.empty() && !state.pods.empty()) {
        TRY_ASSIGN(const std::vector<std::string> flags, read_extra_flags(*client, *state.pods.front()));
        return yaml_file("the Helm values", {{"replica", {{"extraFlags", with_self_fence(flags)}}}});
    }
    return FenceFile{"the redis.conf of every node", nullptr,
                     fmt::format("{}\n{}\n", config_line(min_replicas), config_line(max_lag))};
}

}  // namespace redisctl::harden
