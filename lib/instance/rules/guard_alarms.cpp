#include "rules/guard_alarms.h"

#include "base/text.h"
#include "model/guard_timing.h"
#include "rules/codes/error_words.h"
#include "rules/findings.h"
#include "rules/guard_findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string_view>

namespace redisctl::rules {

namespace {

const model::GuardRecord* record_of_guard(const InstanceState& state) {
    return state.guard && state.guard->record ? &*state.guard->record : nullptr;
}

// nullopt while a standby may still take over, and after a day, as for the alert: a removal may have left the Lease.
std::optional<Millis> time_without_guard(const model::GuardLease& lease) {
    const Millis age = model::wall_clock_now() - lease.renewed_at;
    const bool is_recent = age > guard::timing::longest_blindness && age < std::chrono::hours(24);
    return !lease.is_held && is_recent ? std::optional(age) : std::nullopt;
}

void find_stopped_guard(Findings& out, const InstanceState& state) {
    const std::optional<Millis> age = time_without_guard(*state.guard);
    // This finding says the same, and has the remedy for the budget that the guard has left.
    if (!age || std::ranges::count(state.findings, "GUARD_GONE", &Finding::code) > 0) return;
    constexpr const char* guard_pods = "app.kubernetes.io/component=guard";
    out.add(state.guard->has_expired ? Severity::warning : Severity::info, "GUARD_STOPPED", "",
            fmt::format("the guard {} {} ago, and no other has taken over",
                        state.guard->has_expired ? "died" : "was stopped", rough_time(age->count())),
            fmt::format("find out why no guard runs: {}\nif it is installed in another namespace: {}\n"
                        "if you have removed it: {}",
                        out.kubectl("get pods", "-l", guard_pods), Hint::kubectl("get pods", "-A", "-l", guard_pods),
                        out.kubectl("delete lease", state.guard->name)));
}

bool is_reported_otherwise(const InstanceState& state, const model::RecordedAlarm& alarm) {
    const auto is_same = [&](std::string_view code) {
        return code == alarm.code || alarm_code_for(code) == alarm.code;
    };
    return std::ranges::any_of(state.findings, is_same, &Finding::code) || std::ranges::any_of(state.ignored, is_same);
}

// The code is another program's text, which may be newer than this one.
std::string explanation_of_alarm(const model::RecordedAlarm& alarm) {
    return Hint("explain", find_explanation(alarm.code) != nullptr ? alarm.code : "GUARD_ALARM");
}

void find_guard_alarms(Findings& out, const InstanceState& state, const model::GuardRecord& record) {
    if (const std::string why = why_guard_is_blind(record, state.guard->renewed_at); !why.empty())
        return out.add(Severity::warning, "GUARD_BLIND", "",
                       printable(fmt::format("the guard ({}) does not see the instance: {}", record.holder, why)),
                       "read the guard's log; check its permissions, and NetworkPolicies between it and Redis");

    for (const model::RecordedAlarm& alarm : record.alarms) {
        if (is_reported_otherwise(state, alarm)) continue;
        const bool lacks_permission = alarm.code == failover_not_permitted;
        out.add(Severity::warning, "GUARD_ALARM", state.node(alarm.subject) != nullptr ? alarm.subject : "",
                printable(fmt::format("the guard reports {}: {}", alarm.code, alarm.message)),
                lacks_permission ? renew_guard_values_hint(state) : explanation_of_alarm(alarm));
        // Its commands were written for the guard's own cluster and flags, so they are quoted, and are no hint.
        if (!lacks_permission && !alarm.advice.empty())
            out.last().evidence.push_back(
                {"advice of the guard", printable(fmt::to_string(fmt::join(split(alarm.advice, '\n'), "; ")))});
    }
}

}  // namespace

std::string_view alarm_code_for(std::string_view finding_code) {
    if (finding_code == "SPLIT_BRAIN") return "TWO_MASTERS";
    if (finding_code == "REPLICA_LINK_DOWN" || finding_code == "REPLICA_SYNCING") return "NOT_LINKED";
    return finding_code;
}

bool needs_next_renewal(const InstanceState& state) {
    if (!state.guard || state.health != model::Health::healthy) return false;
    if (!state.guard->is_held) return state.guard->has_expired && time_without_guard(*state.guard);
    const model::GuardRecord* record = record_of_guard(state);
    if (record == nullptr) return false;
    return std::ranges::any_of(record->alarms, [&](const model::RecordedAlarm& alarm) {
        const bool is_about_guard = alarm.code == failover_not_permitted || alarm.code == "SAVE_NOT_COPIED";
        return !is_about_guard && !is_reported_otherwise(state, alarm);
    });
}

std::string renew_guard_values_hint(const InstanceState& state) {
    return "deploy the guard's chart with the values of: " + Findings(state).command("guard", "--print-values");
}

void report_guard_alarms(InstanceState& state) {
    if (!state.guard) return;
    Findings out(state);
    find_stopped_guard(out, state);
    if (const model::GuardRecord* record = record_of_guard(state)) find_guard_alarms(out, state, *record);
    add_findings(state, out);
}

}  // namespace redisctl::rules
