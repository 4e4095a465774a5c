#include "sentinels/set.h"

#include "base/text.h"
#include "checks/verdicts.h"
#include "rules/findings.h"

#include <fmt/format.h>

#include <algorithm>

namespace redisctl::sentinels {

namespace {

bool is_time(std::string_view name) {
    return name == "down-after-milliseconds" || name == "failover-timeout";
}

// "down-after-milliseconds" → "downAfterMilliseconds", as Helm values are written.
std::string as_value_name(std::string_view name) {
    std::string out;
    for (size_t i = 0; i < name.size(); i++)
        if (name[i] == '-' && i + 1 < name.size())
            out += static_cast<char>(name[++i] - 'a' + 'A');
        else
            out += name[i];
    return out;
}

std::string revert_note(const InstanceState& state, std::string_view name) {
    if (state.traits().has_operator())
        return fmt::format(
            "if {} is set in spec.sentinel.customConfig of the RedisFailover, the operator reverts it within 30 s: "
            "change it there too",
            name);
    if (const std::string_view values = state.traits().sentinel_values; !values.empty())
        return fmt::format("a restarted Sentinel pod reloads the chart's values: set {}.{} there too", values,
                           as_value_name(name));
    if (!state.ns.empty())
        return "a restarted Sentinel pod may reload its initial configuration: update that configuration too";
    return {};
}

}  // namespace

const std::vector<std::string>& sentinel_setting_names() {
    static const std::vector<std::string> names{"down-after-milliseconds", "failover-timeout", "parallel-syncs",
                                                "quorum"};
    return names;
}

Result<SentinelSetting> read_sentinel_setting(const std::string& name, const std::string& value) {
    std::optional<int64_t> number = parse_int(value);
    if (!number && is_time(name)) {
        TRY_ASSIGN(const Millis duration, parse_duration(value));
        number = duration.count();
    }
    if (!number || *number < 1)
        return fail(
            ErrorCode::usage, fmt::format("invalid value '{}' for {}", printable(value), name),
            is_time(name) ? "expected milliseconds, or a duration such as 5s" : "expected a number of at least 1",
            Hint("sentinel set", name, is_time(name) ? "5s" : "1"));
    return SentinelSetting{name, std::to_string(*number)};
}

bool is_set_everywhere(const InstanceState& state, const SentinelSetting& setting) {
    return std::ranges::all_of(state.sentinels, [&](const SentinelState& sentinel) {
        if (!sentinel.master) return false;
        SentinelValues before;
        return to_change(*sentinel.master, {{setting.name, setting.value}}, before).empty();
    });
}

std::vector<Check> set_checks(const InstanceState& state, const SentinelSetting& setting) {
    std::vector<Check> checks;
    check_stable(state, checks);
    std::vector<std::string> others;
    for (const SentinelState& sentinel : state.sentinels)
        if (!sentinel.group.on_master) others.push_back(sentinel.name);
    const auto count = std::ssize(state.sentinels);
    Verdicts(checks, "sentinels", "",
             "all Sentinels must respond and monitor the master (the setting is applied to all of them or to none)",
             Hint("sentinel check"))
        .good_if(others.empty(), others.empty() ? fmt::format("all {} monitor the master", count)
                                                : "not monitoring the master, or not responding: " + some_of(others));
    if (setting.name == "quorum")
        Verdicts(checks, "quorum", "", "at most the number of Sentinels (a higher quorum prevents any failover)",
                 Hint("sentinel set", "quorum", count / 2 + 1))
            .good_if(parse_int(setting.value).value_or(0) <= count,
                     fmt::format("{} of {} Sentinels", setting.value, count));
    return checks;
}

Plan plan_set(const InstanceState& state, const SentinelSetting& setting) {
    Plan plan = begin_sentinel_plan(state, "sentinel set");
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.master) continue;
        SentinelValues before;
        const SentinelValues set = to_change(*sentinel.master, {{setting.name, setting.value}}, before);
        if (!set.empty()) add_settings_step(plan, sentinel, set, before);
    }
    if (const std::string note = revert_note(state, setting.name); !note.empty()) plan.notes.push_back(note);
    return plan;
}

}  // namespace redisctl::sentinels
