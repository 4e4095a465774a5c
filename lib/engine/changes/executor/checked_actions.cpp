#include "changes/executor/checked_actions.h"

#include "changes/executor/assumptions.h"
#include "changes/executor/data_safeguard.h"

#include <utility>

namespace redisctl::changes {

namespace {

// Short, because one hung node must not delay the others.
constexpr Millis roles_timeout{250}, distant_roles_timeout{1'000}, slow_roles_timeout{2'000};
// A node that has just timed out would time out again.
constexpr Millis reuse_after_timeout{1'000};
// Covers the default outage limit. The steps in the outage check the old and the new master themselves.
constexpr Millis reuse_during_outage{4'000};

// The steps of an emergency failover accept an election of their target. Their undo would take its replicas away, and
// point them at the failed master.
std::optional<Supersession> supersession_of_undo(const Plan& plan, const ObservedRoles& roles) {
    const bool replaces_failed_master = plan.kind() == PlanKind::emergency_switch;
    if (!replaces_failed_master || plan.sentinels.empty() || !roles.is_master(plan.to)) return std::nullopt;
    return Supersession{plan.to + " was promoted outside this operation", ""};
}

}  // namespace

bool CheckedActions::can_reuse_observation() const {
    if (roles_.empty()) return false;
    const auto age = SteadyClock::now() - observed_at_;
    const std::optional<TimePoint>& blocked_since = report_.readings.window_opened;
    if (blocked_since && !is_promoted() && SteadyClock::now() - *blocked_since < reuse_during_outage) return true;
    return roles_.has_timeout && age < reuse_after_timeout;
}

void CheckedActions::observe(Millis timeout) {
    // The answers of one round are not simultaneous, so a contradiction must be seen twice.
    for (int round = 0; round < 2; round++) {
        if (round > 0) client_.discard_reading();
        ObservedRoles roles = observe_roles(client_, plan_, timeout);
        observed_at_ = SteadyClock::now();
        const bool has_fewer_answers =
            roles.nodes.size() < roles_.nodes.size() || roles.sentinels.size() < roles_.sentinels.size();
        if (round > 0 && has_fewer_answers) return;
        roles_ = std::move(roles);
        found_ = find_supersession(plan_, roles_, is_promoted());
        if (!found_) return;
    }
}

// If only this gets answers, the round trip is long. Each further timeout would also cost new connections.
void CheckedActions::observe_slowly() {
    observe(slow_roles_timeout);
    is_distant_ = is_distant_ || !roles_.empty();
}

bool CheckedActions::detect_supersession() {
    if (!can_be_superseded(plan_) || is_superseded() || can_reuse_observation()) return is_superseded();
    const bool is_first = observed_at_ == TimePoint();
    // A timeout closes the connection, and a new port-forward takes longer than the time that was saved.
    const bool is_slow = is_distant_ || !plan_.ns.empty();
    observe(is_slow ? distant_roles_timeout : roles_timeout);
    if (is_first && roles_.empty() && roles_.has_timeout) observe_slowly();
    return is_superseded();
}

Result<void> CheckedActions::verify(bool needs_answer, bool is_undo) {
    if (!can_be_superseded(plan_)) return {};
    detect_supersession();
    if (needs_answer && roles_.empty()) observe_slowly();
    if (needs_answer && is_undo && !found_) found_ = supersession_of_undo(plan_, roles_);
    if (found_ && !(is_undo && found_->can_undo)) return fail(superseded_error(plan_, *found_, roles_));
    if (!needs_answer || !roles_.empty()) return {};
    return fail(ErrorCode::timeout, "no node responds", "a role is changed only while the current roles are known",
                Hint("status"));
}

Result<void> CheckedActions::perform_checked(const Action& action, Readings& readings, bool is_undo) {
    const RoleAssumption assumed = assumptions_of(action).roles;
    if (assumed != RoleAssumption::none) TRY(verify(assumed == RoleAssumption::confirmed, is_undo));
    SafeAction safe = safeguard_data(client_, plan_, report_.readings, action, is_undo);
    const auto reverify = [&] {
        roles_ = {};
        return verify(true, is_undo);
    };
    Result<void> performed = changes::perform(client_, safe.action, readings, reverify);
    if (!safe.withheld) return performed;
    has_data_at_risk_ |= safe.withheld->reason == data_at_risk_reason;
    return fail(std::move(*safe.withheld));
}

Result<void> CheckedActions::perform_undo(const Action& action) {
    Readings unused;
    return perform_checked(action, unused, true);
}

void CheckedActions::end_superseded(const std::set<std::string>& begun) {
    // The other errors are consequences, and their hints would continue the plan.
    report_.errors = {superseded_error(plan_, *found_, roles_)};
    report_.outcome = report_.changed ? Outcome::incomplete : Outcome::refused;
    report_.superseded = report_.changed;
    const bool is_restored = restore_temporary_settings(client_, plan_, begun, *found_, roles_);
    const std::vector<std::string> masters = roles_.masters();
    if (is_restored && masters.size() == 1 && masters.front() != plan_.to) report_.successor = masters.front();
}

}  // namespace redisctl::changes
