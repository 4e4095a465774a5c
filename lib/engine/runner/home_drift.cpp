#include "runner/home_drift.h"

#include "changes/plan/steps.h"
#include "checks/check_names.h"
#include "model/hardening.h"
#include "model/home.h"
#include "rules/drift_remedy.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::changes {

namespace {

const Check* restart_check_of(const Plan& plan) {
    const auto check = std::ranges::find(plan.checks, failover::check_names::restart, &Check::name);
    return check == plan.checks.end() ? nullptr : &*check;
}

}  // namespace

std::string record_home_drift(Context& context, const InstanceState& state, const std::string& master,
                              bool is_protected) {
    constexpr const char* code = "HOME_DRIFT";
    context.messages().withdraw_warnings(code);
    const NodeState* node = state.node(master);
    if (node == nullptr || node->pod.empty() || !model::assigns_fixed_roles(state)) return {};
    if (node->pod == model::home_pod(state, state.system) || std::ranges::count(state.ignored, code) > 0) return {};

    const bool can_be_hardened = model::is_hardening_advisable(state);
    const std::string risk = rules::drift_risk(master, is_protected);
    const std::string message = fmt::format("the failover to {} is not permanent: {}", master, risk);
    const char* cause = "the chart starts every other pod as a replica of its initial master";
    const std::string hint = rules::drift_remedy(can_be_hardened, {"-n", state.ns, "--instance", state.name});
    context.messages().record_warning({state.full_name(), master, {ErrorCode::conflict, message, cause, hint, code}});
    // The command gets a line of its own.
    std::string remedy = rules::drift_remedy(can_be_hardened);
    return fmt::format("{}; {}", risk, remedy.replace(remedy.find(": "), 2, ":\n"));
}

bool has_protected_master(const Plan& plan, const Report& report) {
    const auto is_unfinished = [&](const Step& step) {
        const auto ran = std::ranges::find(report.steps, step.id, &StepReport::id);
        // A dry run has no steps. An incomplete run never reaches the replacement of a pod.
        const bool is_missing = ran == report.steps.end() ? !report.steps.empty() : ran->status == StepStatus::failed;
        return is_missing && is_protection_step(step) && is_changing(step.action);
    };
    const Check* check = restart_check_of(plan);
    return check != nullptr && check->is_ok() && std::ranges::none_of(plan.steps, is_unfinished);
}

std::optional<Error> restart_warning(const Plan& plan) {
    const Check* check = restart_check_of(plan);
    if (check == nullptr || check->verdict != Verdict::warn) return std::nullopt;
    return Error{ErrorCode::conflict, check->value, "", check->hint, "RESTART_LOSES_WRITES"};
}

}  // namespace redisctl::changes
