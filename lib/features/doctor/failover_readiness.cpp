#include "doctor/failover_readiness.h"

#include "checks/check_table.h"
#include "checks/gitops_check.h"
#include "promotion/candidates.h"
#include "promotion/checks/reversal_checks.h"
#include "rules/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <string>
#include <string_view>

namespace redisctl::doctor {

namespace {

using changes::Check;
using changes::Verdict;

bool is_left_to_failover(const Check& check) {
    // The Role for reading does not include the Lease.
    if (check.name == "lock") return check.verdict == Verdict::unknown;
    return check.name == "credentials";
}

// A monitoring user may lack permissions or passwords that the operator's user has.
bool may_depend_on_caller(const InstanceState& state, const Check& check) {
    if (check.verdict == Verdict::unknown || check.name == "sentinels") return true;
    if (check.name != "commands") return false;
    const auto is_denied = [](const auto& entry) { return entry.second == model::Ability::denied; };
    return std::ranges::any_of(state.node(check.node)->abilities, is_denied);
}

bool has_code_starting_with(const std::set<std::string>& codes, std::string_view prefix) {
    return std::ranges::any_of(codes, [&](const std::string& code) { return code.starts_with(prefix); });
}

void add_reversal(rules::Findings& out, const Check& check) {
    const std::string code(failover::related_findings(check).front());
    if (check.name != failover::start_scripts_check)
        return out.add(Severity::warning, code, "", check.value, check.hint);
    out.add(Severity::info, code, "", check.value, check.hint + ": " + out.command("drill kill", "--dry-run"));
}

bool supports_planned_failover(const InstanceState& state) {
    const model::SystemTraits& traits = state.traits();
    if (traits.master_outside || traits.operator_elects || traits.is_cluster()) return false;
    return state.nodes.size() > 1 && failover::mode_of(state) == changes::Mode::planned;
}

}  // namespace

std::vector<Check> failover_obstacles(const InstanceState& state, const std::vector<std::string>& overrides) {
    if (!supports_planned_failover(state)) return {};
    failover::SwitchOptions options;
    options.overrides = overrides;
    options.skips_check = is_left_to_failover;
    std::vector<Check> checks = failover::readiness_checks(state, options).value();
    std::erase_if(checks, [](const Check& check) { return !refuses(check); });
    return checks;
}

std::vector<Finding> find_failover_obstacles(const InstanceState& state, const std::vector<Finding>& reported) {
    std::set<std::string> codes(state.ignored.begin(), state.ignored.end());
    for (const Finding& finding : reported) codes.insert(finding.code);
    const auto is_reported = [&](std::string_view prefix) { return has_code_starting_with(codes, prefix); };

    rules::Findings out(state);
    for (const Check& check : failover_obstacles(state, {})) {
        if (check.name == failover::gitops_check_name) continue;
        if (std::ranges::any_of(failover::related_findings(check), is_reported)) continue;
        const bool is_minor = has_trait(check, failover::CheckTrait::transient) || may_depend_on_caller(state, check);
        std::string hint = check.hint;
        if (hint.empty()) hint = out.command("failover", "--dry-run").text();
        out.add(is_minor ? Severity::info : Severity::warning, "FAILOVER_REFUSED", check.node,
                fmt::format("a planned failover would be refused by the check {}: {}, required: {}", check.name,
                            check.value, check.limit),
                hint);
    }
    if (state.nodes.size() < 2) return out.take();
    for (const std::vector<Check>& checks :
         {failover::gitops_checks(state, {}), failover::sentinel_manifest_checks(state, {})})
        for (const Check& check : checks) add_reversal(out, check);
    return out.take();
}

}  // namespace redisctl::doctor
