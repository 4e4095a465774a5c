#include "guard/failover.h"

#include "base/reasons.h"
#include "changes/lock/lease_lock.h"
#include "changes/runner/resume.h"
#include "failover/access_needed.h"
#include "failover/pre_checks_parts.h"
#include "failover/switching.h"
#include "heal/heal.h"
#include "kube/reads.h"
#include "session/journal_directory.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace redisctl::guard {

namespace {

using changes::Plan;

constexpr const char* own_command = "guard";  // of its switches, in journals and on the Lease
constexpr Millis try_again_in{10'000}, asked_in{5'000};
// Who lost its master so much earlier than we did has old data. A guard that begins after a killed one has missed more
// than half a minute.
constexpr Millis linked_before{300'000};

failover::SwitchOptions unasked() {
    failover::SwitchOptions options;
    options.accept_data_loss = options.delete_old_pod = options.emergency_only = true;
    return options;
}

// The guard prints only the steps; the plan is in the journal.
class StepsOnly final : public changes::PartObserver {
  public:
    using changes::PartObserver::PartObserver;
    bool keeps_watching() const override { return true; }
    Result<void> planned(const changes::ShownPlan&) override { return {}; }
};

const changes::DeletePod* deleted_by(const Plan& plan) {
    for (const changes::Step& step : plan.steps)
        if (const auto* deleted = std::get_if<changes::DeletePod>(&step.action)) return deleted;
    return nullptr;
}

}  // namespace

Result<std::optional<Error>> why_no_failover_by_guard(Context& context, OneInstance& one) {
    const topology::Picture& picture = one.facts.picture;
    const auto refused = [&](std::string cause, std::string hint, std::string reason) {
        return std::optional(Error{ErrorCode::refused, fmt::format("a guard may not fail over {}", picture.full_name()),
                                   std::move(cause), std::move(hint), std::move(reason)});
    };
    if (picture.traits().has_operator())
        return refused("its operator makes sure that there is a master, and two who promote make two masters",
                       "omit --failover-after", "ELECTED");
    if (!picture.sentinels.empty() || picture.traits().has_sentinels())
        return refused("its Sentinels elect the master, and two who promote make two masters", "redisctl sentinel",
                       "ELECTED");
    if (!context.in_kubernetes())
        return refused(
            "on plain hosts nobody can make sure that a silent master has stopped, and it could go on "
            "accepting writes",
            "run three Sentinels, which elect a master; until then, when the host is off: redisctl failover "
            "--accept-data-loss",
            "NO_FENCE");
    TRY(survey(context, one, failover::access_for(unasked())));
    std::vector<changes::Check> checks;
    failover::check_permissions(one.facts.kubernetes->reviews, checks);
    if (std::ranges::any_of(checks, changes::refuses))
        return changes::refused_by(context, "guard --failover-after", checks);
    return std::nullopt;
}

GuardFailover::GuardFailover(Context& context, Millis after, std::string ns, std::string instance,
                             changes::ChangeObserver& observer)
    : context_(context), after_(after), ns_(std::move(ns)), instance_(std::move(instance)), observer_(observer) {}

// On this machine, or on the Lease, where a guard in another pod left it.
std::optional<changes::Noted> GuardFailover::left_behind() {
    const auto ours = [&](const Plan& plan) {
        return (plan.command == own_command || plan.command == "heal") && plan.ns == ns_ && plan.instance == instance_;
    };
    for (changes::Recorded& one : changes::read_open_journals(context_.environment()))
        if (!one.running && !one.unreadable && ours(one.plan))
            return changes::Noted{one.operation, std::move(one.plan)};
    const auto lease = changes::LeaseLock::peek(*context_.client(), ns_, instance_, Deadline::after(asked_in));
    if (!lease || !*lease) return std::nullopt;
    Result<std::optional<changes::Noted>> noted = changes::read_essence((*lease)->essence);
    if (!noted || !*noted || !ours((*noted)->plan)) return std::nullopt;
    return std::move(*noted);
}

// Errors: unknown, or not yet to be said; conflict, while the old master's pod is being deleted.
Result<changes::Continue> GuardFailover::way_on(const Plan& plan) {
    const changes::DeletePod* deleted = deleted_by(plan);
    if (deleted == nullptr) return changes::Continue::forward;
    const Deadline deadline = Deadline::after(asked_in);
    const Result<kube::Pod> pod =
        kube::await(*context_.client(), kube::read_pod(*context_.client(), ns_, deleted->pod, deadline), deadline);
    if (!pod && pod.error().code != ErrorCode::not_found) return fail(pod.error());
    if (!pod || pod->meta.uid != deleted->uid) return changes::Continue::forward;
    if (!pod->meta.terminating) return changes::Continue::backward;
    return fail(Error{
        ErrorCode::conflict, fmt::format("{} is not replaced yet: its pod is not gone", deleted->pod),
        "its machine does not say that the process has ended, and it may still accept writes",
        fmt::format("make sure that the machine is off, then: kubectl delete pod -n {} {} --force", ns_, deleted->pod),
        "NOT_GONE"});
}

GuardFailover::Change GuardFailover::change_of(const Result<changes::Ended>& ended) {
    Change change;
    if (!ended || !*ended) {
        change.error = ended ? Error{ErrorCode::internal, "the change was not made", {}, {}, {}} : ended.error();
        return change;
    }
    changes::OperationResult result = **ended;
    // It is attached when it does.
    std::erase_if(result.report.warnings, [](const Error& one) { return one.reason == reasons::old_master_away; });
    change.changed = result.report.changed;
    if (result.report.committed) {
        change.from = result.from;
        change.master = result.to;
    }
    if (!result.report.errors.empty()) change.error = result.report.errors.front();
    may_be_left_ =
        result.report.outcome == changes::Outcome::incomplete || result.report.outcome == changes::Outcome::unknown;
    if (change.changed) (void)observer_.part_ended(result);
    return change;
}

std::optional<GuardFailover::Change> GuardFailover::end_left() {
    if (!may_be_left_ || !try_again_.passed()) return std::nullopt;
    const std::optional<changes::Noted> left = left_behind();
    may_be_left_ = left.has_value();
    if (!left) return std::nullopt;
    const Result<changes::Continue> how = way_on(left->plan);
    StepsOnly observer(observer_);
    Change change = how ? change_of(changes::end_operation(context_, left->operation, *how, true, observer))
                        : change_of(fail(how.error()));
    if (may_be_left_ || change.error) {
        may_be_left_ = true;
        try_again_ = Deadline::after(try_again_in);
        told_ = change.error;
    }
    return change;
}

std::optional<GuardFailover::Change> GuardFailover::look(const fleet::Instance& instance,
                                                         const topology::Picture& picture, const Views& views) {
    outage_.see(instance, picture, views, SteadyClock::now());
    const Millis lasted = outage_.lasted(SteadyClock::now());
    const Outage::Way way = outage_.way();
    if (way == Outage::Way::none) told_.reset();
    if (way == Outage::Way::none || way == Outage::Way::wait || lasted < after_) return std::nullopt;
    if (!try_again_.passed()) return told_ ? std::optional(Change{false, {}, {}, told_}) : std::nullopt;
    StepsOnly observer(observer_);
    Change change;
    if (way == Outage::Way::heal) {
        change = bring_together({}).value_or(Change{});
    } else {
        failover::SwitchOptions options = unasked();
        options.linked_since = SteadyClock::now() - lasted - linked_before;
        change = change_of(switch_master(context_, own_command, std::move(options), observer));
    }
    told_ = change.error;
    try_again_ = Deadline::after(try_again_in);
    return change;
}

std::optional<GuardFailover::Change> GuardFailover::bring_together(const std::string& keep) {
    if (!try_again_.passed()) return std::nullopt;
    try_again_ = Deadline::after(try_again_in);
    heal::HealRequest request;
    request.keep = keep;
    StepsOnly observer(observer_);
    const Result<heal::Healed> healed = heal::heal(context_, request, observer);
    return change_of(healed ? Result<changes::Ended>(healed->change) : fail(healed.error()));
}

}  // namespace redisctl::guard
