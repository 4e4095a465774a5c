#include "doctor/failover_readiness.h"

#include "failover/candidates.h"
#include "topology/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

namespace redisctl::doctor {

namespace {

using changes::Check;
using changes::Verdict;

struct CheckUse {
    std::vector<std::string_view> reported_as = {};  // the codes, or their prefixes, of findings with the same cause
    Severity severity = Severity::warning;
};

// A check that is not listed is a warning of its own. Conditions that pass by themselves are only `info`.
CheckUse use_of(const Check& check) {
    constexpr Severity transient = Severity::info;
    static const std::map<std::string_view, CheckUse> uses{
        {"data", {{"REPLICA_DATA_DIFFERS"}}},
        {"drift", {{"HOME_DRIFT"}}},
        {"failover-state", {{"FAILOVER_IN_PROGRESS"}, transient}},
        {"features", {{"CANDIDATE_DIFFERS"}}},
        {"lock", {{}, transient}},
        {"maxclients", {{"MAXCLIENTS_NEARLY_REACHED"}}},
        {"maxmemory", {{"CANDIDATE_DIFFERS", "MEMORY_NEARLY_FULL", "EVICTS_KEYS"}}},
        {"maxmemory-policy", {{"SETTINGS_DIFFER"}}},
        {"min-replicas", {{"CANDIDATE_DIFFERS"}}},
        {"offset-gap", {{"REPLICA_LAGS"}, transient}},
        {"other-nodes", {{"NODE_"}}},
        {"other-redisctl", {{}, transient}},
        {"probes", {{"PROBE_DEPENDS_ON_POD"}}},
        {"replication-errors", {{"REPLICA_DATA_DIFFERS"}}},
        {"reverse-login", {{"MASTER_CANNOT_LOG_IN", "LINK_MISCONFIGURED"}}},
        {"rollback-login", {{"REPLICA_CANNOT_LOG_IN", "LINK_MISCONFIGURED"}}},
        {"rollout", {{"PODS_MISSING", "UPGRADE_UNFINISHED"}, transient}},
        {"sentinel-agreement", {{"SENTINEL_", "NODE_"}}},
        {"sentinel-calm", {{"SENTINEL_"}, transient}},
        {"sentinel-candidate", {{"SENTINEL_"}, transient}},
        {"sentinel-quorum", {{"SENTINEL_"}}},
        {"sentinel-rights", {{"SENTINEL_CANNOT_FAIL_OVER", "LINK_MISCONFIGURED"}}},
        {"sentinels", {{"SENTINEL_", "NODE_"}}},
        {"services", {{"SERVICES_UNKNOWN"}}},
        {"switch", {{"REPLICA_", "NODE_", "CANDIDATE_DIFFERS", "MIXED_VERSIONS", "SENTINEL_CANNOT_FAIL_OVER"}}},
        {"target-online", {{"REPLICA_"}, transient}},
        {"target-read-only", {{"WRITABLE_REPLICA"}}},
        {"terminating", {{"PODS_MISSING"}, transient}},
        {"tls-replication", {{"LINK_MISCONFIGURED"}}},
        {"users", {{"CANDIDATE_DIFFERS"}}},
    };
    const auto found = uses.find(check.name);
    return found == uses.end() ? CheckUse() : found->second;
}

bool is_left_to_failover(const Check& check) {
    // The Role for reading does not include the Lease.
    if (check.name == "lock") return check.verdict == Verdict::unknown;
    return check.name == "credentials";
}

// A monitoring user may lack permissions or passwords that the operator's user has.
bool may_depend_on_caller(const failover::Facts& facts, const Check& check) {
    if (check.verdict == Verdict::unknown || check.name == "sentinels") return true;
    if (check.name != "commands") return false;
    const auto is_denied = [](const auto& entry) { return entry.second == failover::Ability::denied; };
    return std::ranges::any_of(facts.find(check.node)->abilities, is_denied);
}

bool has_code_starting_with(const std::set<std::string>& codes, std::string_view prefix) {
    return std::ranges::any_of(codes, [&](const std::string& code) { return code.starts_with(prefix); });
}

bool supports_planned_failover(const failover::Facts& facts) {
    const topology::SystemTraits& traits = facts.picture.traits();
    if (traits.master_outside || traits.is_cluster()) return false;
    return facts.nodes.size() > 1 && mode_of(facts) == changes::Mode::planned;
}

}  // namespace

std::vector<Check> failover_obstacles(const failover::Facts& facts, const std::vector<std::string>& overrides) {
    if (!supports_planned_failover(facts)) return {};
    failover::SwitchOptions options;
    options.overrides = overrides;
    options.skips_check = is_left_to_failover;
    std::vector<Check> checks = failover::readiness_checks(facts, options).value();
    std::erase_if(checks, [](const Check& check) { return !refuses(check); });
    return checks;
}

std::vector<Finding> find_failover_obstacles(const failover::Facts& facts, const std::vector<Finding>& reported) {
    std::set<std::string> codes(facts.picture.ignored.begin(), facts.picture.ignored.end());
    for (const Finding& finding : reported) codes.insert(finding.code);
    const auto is_reported = [&](std::string_view prefix) { return has_code_starting_with(codes, prefix); };

    topology::Findings out(facts.instance, facts.picture);
    for (const Check& check : failover_obstacles(facts, {})) {
        CheckUse use = use_of(check);
        if (check.verdict == Verdict::unknown) use.reported_as.emplace_back("CONDITION_UNKNOWN");
        if (std::ranges::any_of(use.reported_as, is_reported)) continue;
        if (may_depend_on_caller(facts, check)) use.severity = Severity::info;
        std::string hint = check.hint;
        if (hint.empty()) hint = out.command("failover", "--dry-run").text();
        out.add(use.severity, "FAILOVER_REFUSED", check.node,
                fmt::format("a planned failover would be refused by the check {}: {}, required: {}", check.name,
                            check.value, check.limit),
                hint);
    }
    return out.take();
}

}  // namespace redisctl::doctor
