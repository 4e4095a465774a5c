// Compares a RedisFailover's customConfig with the running settings. It is never written to a file: the operator
// sends CONFIG SET and SENTINEL SET at each reconciliation (redis-operator v1.2.4 operator/redisfailover/checker.go
// setRedisConfig), and the redis.conf that it writes names no appendonly (service/generator.go).
#include "base/text.h"
#include "model/instance_state.h"
#include "rules/condition/findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <optional>
#include <string_view>

namespace redisctl::rules {

namespace {

using SpecifiedSettings = std::map<std::string, std::string>;

// "maxmemory 512mb"; the last of a repeated name counts.
SpecifiedSettings read(const std::vector<std::string>& lines) {
    SpecifiedSettings out;
    for (const std::string& line : lines) {
        const std::string_view text = trim(line);
        const size_t blank = text.find(' ');
        if (blank != std::string_view::npos) out[lower(text.substr(0, blank))] = trim(text.substr(blank));
    }
    return out;
}

// 512mb and 536870912 are the same value.
bool same(const std::string& wanted, const std::string& is) {
    if (lower(wanted) == lower(is)) return true;
    const Result<uint64_t> a = parse_bytes(wanted), b = parse_bytes(is);
    return a && b && *a == *b;
}

void about_bootstrap(Findings& out, const kube::FailoverWishes& spec) {
    if (spec.bootstrap_port.empty() || spec.bootstrap_port == std::to_string(spec.redis_port)) return;
    out.add(Severity::critical, "OPERATOR_BOOTSTRAP_PORT", "",
            fmt::format("bootstrapNode has port {}, but the pods have port {}. The operator also uses the "
                        "bootstrapNode port for its own pods, so it cannot make them replicas of the bootstrap node",
                        printable(spec.bootstrap_port), spec.redis_port),
            out.kubectl("get redisfailovers", "-o", "yaml"));
}

void about_aof(Findings& out, const InstanceState& state, const SpecifiedSettings& for_redis) {
    std::vector<std::string> with;
    for (const NodeState& node : state.nodes) {
        const std::string* aof = node.view ? node.find_setting("appendonly") : nullptr;
        if (aof != nullptr && *aof == "yes") with.push_back(node.name);
    }
    if (with.empty()) return;
    const auto wanted = for_redis.find("appendonly");
    const std::string_view by = wanted == for_redis.end() ? "manually"
                                : wanted->second == "yes" ? "by customConfig"
                                                          : "manually; the operator will disable it again";
    out.add(Severity::warning, "AOF_NOT_LOADED", "",
            fmt::format("the AOF on {} is not loaded on restart: AOF was enabled at run time ({}), not in the "
                        "operator's redis.conf, so a restart loads the last dump.rdb",
                        some_of(with), by),
            "rely on snapshots instead: add a `save` rule to spec.redis.customConfig of the RedisFailover");
}

void about_custom_config(Findings& out, const InstanceState& state, const SpecifiedSettings& for_redis,
                         const SpecifiedSettings& for_sentinels) {
    std::vector<std::string> differ;
    const auto add = [&](const std::string& node, const std::string& key, const std::string& wanted,
                         const std::string& is) {
        differ.push_back(fmt::format("{} is {} on {} instead of {}", key, printable(is), node, printable(wanted)));
    };
    for (size_t i = 0; i < state.nodes.size(); i++) {
        if (!state.nodes[i].view) continue;
        for (const auto& [key, wanted] : for_redis) {
            const std::string* is = state.nodes[i].find_setting(key);
            // save and client-output-buffer-limit are written in more ways than one.
            if (is == nullptr || wanted.find_first_of(" \"") != std::string::npos || key == "save") continue;
            if (!same(wanted, *is)) add(state.nodes[i].name, key, wanted, *is);
        }
    }
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.view || !sentinel.master) continue;
        const auto compare = [&](const std::string& key, const std::optional<int64_t>& is) {
            const auto wanted = for_sentinels.find(key);
            if (wanted != for_sentinels.end() && is && parse_int(wanted->second) != is)
                add(sentinel.name, key, wanted->second, std::to_string(*is));
        };
        compare("down-after-milliseconds", sentinel.master->down_after_ms);
        compare("failover-timeout", sentinel.master->failover_timeout_ms);
        compare("parallel-syncs", sentinel.master->parallel_syncs);
    }
    if (!differ.empty())
        out.add(Severity::warning, "OPERATOR_CONFIG_DIFFERS", "",
                fmt::format("these settings differ from the RedisFailover, because the operator cannot apply them or "
                            "something else reverts them: {}",
                            fmt::join(differ, ", ")),
                out.kubectl("get redisfailovers", "-o", "yaml"));
}

}  // namespace

void find_about_wishes(Findings& out, const InstanceState& state, const kube::FailoverWishes& spec) {
    const SpecifiedSettings for_redis = read(spec.redis_config);
    about_bootstrap(out, spec);
    about_aof(out, state, for_redis);
    about_custom_config(out, state, for_redis, read(spec.sentinel_config));
}

}  // namespace redisctl::rules
