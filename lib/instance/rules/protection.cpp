#include "rules/protection.h"

#include "base/text.h"
#include "kube/managed_by.h"
#include "kube/spotahome.h"
#include "model/hardening.h"
#include "model/home.h"
#include "model/self_fence.h"
#include "model/services.h"
#include "rules/condition/lasting_persistence.h"
#include "rules/guard_alarms.h"
#include "rules/guard_findings.h"
#include "rules/hardening_findings.h"
#include "rules/sentinel_start.h"

#include <fmt/core.h>

#include <algorithm>
#include <vector>

namespace redisctl::rules {

namespace {

bool reports_problem(const std::vector<Finding>& findings, std::string_view code) {
    return std::ranges::any_of(
        findings, [&](const Finding& finding) { return finding.code == code && finding.severity != Severity::info; });
}

std::optional<bool> is_hardening_complete(const InstanceState& state) {
    Findings about_hardening(state);
    find_about_hardening(about_hardening, state);
    for (const std::vector<Finding>& findings : {about_hardening.take(), state.findings})
        if (reports_problem(findings, "HARDENING_INCOMPLETE")) return false;
    if (!state.services_known) return std::nullopt;
    // Only `doctor` reads the settings of a controller.
    const auto may_be_reset = [&](const kube::Service* service) {
        return kube::gitops_owner(service->meta) && !model::is_exempt_by_values(state, *service) &&
               !model::is_kustomized(*service);
    };
    const bool is_unread = !state.kubernetes && std::ranges::any_of(model::master_services(state), may_be_reset);
    return is_unread ? std::nullopt : std::optional(true);
}

std::optional<bool> is_failover_permanent(const InstanceState& state) {
    if (model::assigns_fixed_roles(state) || sentinels_start_with_fixed_master(state)) return false;
    // This finding also covers a controller whose settings could not be read.
    if (std::ranges::count(state.findings, "GITOPS_UNDOES_FAILOVER", &Finding::code) > 0) return std::nullopt;
    if (model::is_hardened(state)) return is_hardening_complete(state);
    if (!unknown_start_scripts(state).empty() || state.has_unread_sentinels) return std::nullopt;
    if (!state.sentinels.empty() || state.traits().has_operator()) return true;

    // A failover saves the roles with CONFIG REWRITE. In a pod, the command or a script may override them.
    if (!state.ns.empty()) return state.config_stays() ? std::nullopt : std::optional(false);
    const auto lacks_file = [&](const NodeState& node) { return node.view && !has_lasting_config(state, node); };
    if (std::ranges::any_of(state.nodes, lacks_file)) return false;
    return std::ranges::any_of(state.nodes, &NodeState::error) ? std::nullopt : std::optional(true);
}

void assess_sentinels(const InstanceState& state, Protection& out) {
    std::vector<int64_t> down_after;
    int64_t quorum = 1;
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.master || !sentinel.master->down_after_ms) continue;
        down_after.push_back(*sentinel.master->down_after_ms);
        quorum = std::max(quorum, sentinel.master->quorum.value_or(1));
    }
    const bool are_all_read = std::ranges::none_of(state.sentinels, &SentinelState::error);
    if (reports_problem(state.findings, "SENTINEL_CANNOT_FAIL_OVER") || (down_after.empty() && are_all_read)) {
        out.by = AutomaticFailover::none;
        out.remark = "the Sentinels cannot fail over";
    } else if (down_after.empty()) {
        out.remark = "no Sentinel was read";
    } else {
        // A failover begins when a quorum considers the master down.
        std::ranges::sort(down_after);
        out.by = AutomaticFailover::sentinel;
        out.after = Millis(down_after[static_cast<size_t>(std::min<int64_t>(quorum, std::ssize(down_after)) - 1)]);
    }
}

void assess_operator(const InstanceState& state, Protection& out) {
    for (const char* code : {"OPERATOR_NOT_READY", "OPERATOR_FORBIDDEN", "OPERATOR_PAUSED"}) {
        if (!reports_problem(state.findings, code)) continue;
        out.by = AutomaticFailover::none;
        out.remark = "the operator does not work";
        return;
    }
    out.by = AutomaticFailover::an_operator;
    out.after = state.operator_timeout.value_or(kube::FailoverSpec().failover_timeout);
}

const char* actor_of(AutomaticFailover by) {
    if (by == AutomaticFailover::an_operator) return "the operator";
    return by == AutomaticFailover::guard ? "a guard" : "Sentinel";
}

// Empty if the guard would replace the master.
std::string why_guard_replaces_nothing(const model::GuardLease& lease) {
    if (!has_working_guard(lease)) return "the guard does not see the instance";
    if (!lease.record->failover_after) return "the guard's failovers are off or paused";
    const bool is_denied = std::ranges::count(lease.record->alarms, std::string_view(failover_not_permitted),
                                              &model::RecordedAlarm::code) > 0;
    return is_denied ? "the guard lacks a permission" : "";
}

void assess_guard(const InstanceState& state, Protection& out) {
    if (!state.guard) {
        out.remark = "the guard's Lease was not read";
        return;
    }
    const model::GuardLease& lease = *state.guard;
    if (!lease.is_held) {
        out.by = AutomaticFailover::none;
        if (lease.renewed_at != model::WallTime())
            out.remark = "the guard last renewed its Lease " +
                         rough_time(std::max<int64_t>(0, (model::wall_clock_now() - lease.renewed_at).count())) +
                         " ago";
        return;
    }
    if (!lease.record) {
        out.remark = "the guard's version keeps no record";
        return;
    }
    out.remark = why_guard_replaces_nothing(lease);
    out.by = out.remark.empty() ? AutomaticFailover::guard : AutomaticFailover::none;
    if (out.by != AutomaticFailover::guard) return;

    const model::GuardRecord& record = *lease.record;
    out.after = record.failover_after;
    const auto master = record.nodes.find(record.master);
    if (master != record.nodes.end() &&
        !model::why_not_self_fencing(state, record.master, master->second.fence).empty())
        out.remark = "but not if its Kubernetes node fails";
}

}  // namespace

std::string_view name_of(AutomaticFailover by) {
    switch (by) {
        case AutomaticFailover::none:
            return "none";
        case AutomaticFailover::guard:
            return "guard";
        case AutomaticFailover::sentinel:
            return "sentinel";
        case AutomaticFailover::an_operator:
            return "operator";
        case AutomaticFailover::unknown:
            break;
    }
    return "unknown";
}

Protection protection_of(const InstanceState& state) {
    Protection protection;
    const model::SystemTraits& traits = state.traits();
    const bool has_no_single_master =
        traits.is_cluster() || traits.master_outside || traits.roles_by == model::RolesBy::chance;
    if (has_no_single_master || state.nodes.empty()) return protection;

    // Replicas that the caller did not select or reach are no evidence that there are none.
    const NodeState& first = state.nodes.front();
    const bool is_alone = state.nodes.size() == 1 && state.missing_pods == 0 && state.unselected.empty();
    if (is_alone && first.is_master() && first.view->connected_replicas == 0)
        return {.has_replicas = false, .is_permanent = {}, .by = AutomaticFailover::none, .after = {}, .remark = {}};
    if (is_alone && state.sentinels.empty()) return protection;

    protection.is_permanent = is_failover_permanent(state);
    if (!state.sentinels.empty())
        assess_sentinels(state, protection);
    else if (traits.operator_elects)
        assess_operator(state, protection);
    else if (state.has_unread_sentinels || traits.has_sentinels())
        protection.remark = "no Sentinel was read";
    else if (!state.ns.empty())
        assess_guard(state, protection);
    else if (std::ranges::any_of(state.nodes, [](const NodeState& node) { return node.view.has_value(); }))
        protection.by = AutomaticFailover::none;
    return protection;
}

std::string protection_sentence(const Protection& protection) {
    if (!protection.has_replicas) return "none, because there is no replica";
    const std::optional<bool> is_permanent = protection.is_permanent;
    const bool is_replacement_unknown = protection.by == AutomaticFailover::unknown;
    if (!is_permanent && is_replacement_unknown && protection.remark.empty()) return "unknown";

    std::string text = "unknown whether a failover lasts; ";
    if (is_permanent) text = *is_permanent ? "failovers are permanent; " : "a restart can undo a failover; ";
    if (protection.after)
        text += fmt::format("{} replaces a dead master after {}", actor_of(protection.by),
                            exact_duration(*protection.after));
    else
        text += is_replacement_unknown ? "unknown what replaces a dead master" : "nothing replaces a dead master";
    if (protection.remark.empty()) return text;
    return protection.after ? text + ", " + protection.remark : fmt::format("{} ({})", text, protection.remark);
}

std::string protection_summary(const Protection& protection) {
    if (!protection.has_replicas) return "none";
    std::string_view duration = "unknown";
    if (protection.is_permanent) duration = *protection.is_permanent ? "permanent" : "temporary";
    if (protection.after)
        return fmt::format("{}, {} {}", duration, name_of(protection.by), exact_duration(*protection.after));
    if (protection.by == AutomaticFailover::none) return fmt::format("{}, manual", duration);
    return protection.is_permanent ? fmt::format("{}, unknown", duration) : "unknown";
}

void find_temporary_failovers(Findings& out, const InstanceState& state) {
    if (!model::assigns_fixed_roles(state) || state.nodes.size() < 2 || state.only_master() == nullptr) return;
    // These say the same about a failover that has happened, or about hardening that has begun.
    if (reports_problem(state.findings, "HOME_DRIFT") || reports_problem(state.findings, "HARDENING_INCOMPLETE"))
        return;
    out.add(Severity::info, "FAILOVER_NOT_PERMANENT", "",
            "a failover would not last: a restart or a deployment makes the chart's initial master the master again",
            model::can_be_hardened(state) ? out.command("harden").text()
                                          : "after a failover, and before any restart: " + out.command("return-home"));
}

}  // namespace redisctl::rules
