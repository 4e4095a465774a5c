#include "guard/failover.h"

#include "base/reasons.h"
#include "changes/lock/lease_lock.h"
#include "changes/plan/replaceable.h"
#include "failover/access_needed.h"
#include "failover/candidates.h"
#include "failover/checks/pre_checks_parts.h"
#include "failover/switching.h"
#include "heal/heal.h"
#include "kube/reads.h"
#include "model/surviving_data.h"
#include "runner/resume.h"
#include "session/journal_directory.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace redisctl::guard {

namespace {

using changes::Plan;

constexpr const char* own_command = "guard";  // names the guard's switches in journals and on the Lease
constexpr Millis retry_interval{10'000}, api_timeout{5'000};
// A replica that lost its link this long before the outage began has stale data. The margin is wide because a guard
// that replaces a killed one has missed more than 30 s.
constexpr Millis link_margin{300'000};
// A restarted master may still have all data, so only a replica that was linked until then is preferred to it.
constexpr Millis restart_link_margin{30'000};

failover::SwitchOptions unattended_options() {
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

const changes::DeletePod* pod_deletion(const Plan& plan) {
    for (const changes::Step& step : plan.steps)
        if (const auto* deleted = std::get_if<changes::DeletePod>(&step.action)) return deleted;
    return nullptr;
}

}  // namespace

Result<std::optional<Error>> why_no_failover_by_guard(Context& context, InstanceState& state) {
    const auto refused = [&](std::string cause, std::string hint, std::string reason) {
        return std::optional(Error{ErrorCode::refused, fmt::format("guard cannot fail over {}", state.full_name()),
                                   std::move(cause), std::move(hint), std::move(reason)});
    };
    if (state.traits().has_operator())
        return refused("its operator elects the master, and a second promotion would create two masters",
                       "omit --failover-after", "ELECTED");
    if (!state.sentinels.empty() || state.traits().has_sentinels())
        return refused("its Sentinels elect the master, and a second promotion would create two masters",
                       Hint("sentinel"), "ELECTED");
    if (!context.in_kubernetes())
        return refused("on plain hosts an unresponsive master cannot be fenced, and it could keep accepting writes",
                       "run three Sentinels to elect a master automatically; until then, make sure that the host is "
                       "off, and run: " +
                           Hint("failover", "--accept-data-loss"),
                       "NO_FENCE");
    TRY_ASSIGN(state, observe::for_change(context, failover::access_for(unattended_options())));
    std::vector<changes::Check> checks;
    failover::check_permissions(state.kubernetes->reviews, checks);
    if (std::ranges::any_of(checks, changes::refuses))
        return changes::refused_by(context, "guard --failover-after", checks);
    return std::nullopt;
}

GuardFailover::GuardFailover(Context& context, Millis after, std::string ns, std::string instance,
                             changes::ChangeObserver& observer)
    : context_(context), after_(after), ns_(std::move(ns)), instance_(std::move(instance)), observer_(observer) {}

// Searches the local journals, then the Lease, where a guard in another pod may have left the change.
std::optional<changes::LockNote> GuardFailover::find_unfinished() {
    const auto ours = [&](const Plan& plan) {
        return (plan.command == own_command || plan.command == "heal") && plan.ns == ns_ && plan.instance == instance_;
    };
    const auto lease = changes::LeaseLock::peek(*context_.client(), ns_, instance_, Deadline::after(api_timeout));
    for (changes::Recorded& journal : changes::read_open_journals(context_.environment())) {
        if (journal.running || journal.unreadable || !ours(journal.plan)) continue;
        // A repair from another machine clears the plan on the Lease, but cannot close this journal.
        const bool was_replaced = changes::has_stopped_at_deletion(journal) && lease && lease->note.empty();
        if (!was_replaced) return changes::LockNote{journal.operation, std::move(journal.plan)};
        if (auto file = changes::Journal::reopen(context_.environment(), journal.path, journal.operation))
            (void)file->end({{"outcome", "incomplete"}});
    }
    auto noted = changes::read_lock_note(lease ? lease->note : "");
    if (!noted || !*noted || !ours((*noted)->plan)) return std::nullopt;
    return std::move(*noted);
}

// Errors: those of reading the old master's pod; conflict, while that pod is terminating.
Result<changes::Continue> GuardFailover::resume_direction(const Plan& plan) {
    const changes::DeletePod* deleted = pod_deletion(plan);
    if (deleted == nullptr) return changes::Continue::forward;
    const Deadline deadline = Deadline::after(api_timeout);
    const Result<kube::Pod> pod =
        kube::await(*context_.client(), kube::read_pod(*context_.client(), ns_, deleted->pod, deadline), deadline);
    if (!pod && pod.error().code != ErrorCode::not_found) return fail(pod.error());
    if (!pod || pod->meta.uid != deleted->uid) return changes::Continue::forward;
    if (!pod->meta.terminating) return changes::Continue::backward;
    return fail(Error{
        ErrorCode::conflict, fmt::format("{} has not been replaced yet: its pod is still terminating", deleted->pod),
        "its kubelet has not confirmed that the process has exited, so the process may still accept writes",
        "make sure that the pod's Kubernetes node is powered off, then run: " +
            Hint("failover", "--accept-data-loss", "--failed", plan.from),
        "NOT_GONE"});
}

GuardFailover::Change GuardFailover::change_of(const Result<changes::Ended>& ended) {
    if (!ended) return {false, {}, {}, ended.error()};
    if (!*ended) return {false, {}, {}, Error{ErrorCode::internal, "the change was not made", {}, {}, {}}};
    Change change;
    changes::OperationResult result = **ended;
    // The guard itself attaches the old master when it returns.
    std::erase_if(result.report.warnings, [](const Error& error) { return error.reason == reasons::old_master_away; });
    change.changed = result.report.changed;
    if (result.report.committed) {
        change.from = result.from;
        change.master = result.to;
    }
    if (!result.report.errors.empty()) change.error = result.report.errors.front();
    may_be_unfinished_ =
        result.report.outcome == changes::Outcome::incomplete || result.report.outcome == changes::Outcome::unknown;
    if (change.changed) (void)observer_.part_ended(result);
    return change;
}

std::optional<GuardFailover::Change> GuardFailover::end_unfinished() {
    if (!may_be_unfinished_ || !retry_at_.passed()) return std::nullopt;
    const std::optional<changes::LockNote> unfinished = find_unfinished();
    may_be_unfinished_ = unfinished.has_value();
    if (!unfinished) return std::nullopt;
    const Result<changes::Continue> direction = resume_direction(unfinished->plan);
    StepsOnly observer(observer_);
    Change change =
        change_of(direction ? changes::end_operation(context_, unfinished->operation, *direction, true, observer)
                            : fail(direction.error()));
    if (may_be_unfinished_ || change.error) {
        may_be_unfinished_ = true;
        retry_at_ = Deadline::after(retry_interval);
        last_error_ = change.error;
    }
    return change;
}

std::optional<GuardFailover::Change> GuardFailover::on_poll(const InstanceState& state) {
    outage_.observe(state, SteadyClock::now());
    remember_links(state);
    const Millis lasted = outage_.lasted(SteadyClock::now());
    const Outage::Remedy remedy = outage_.remedy();
    if (remedy == Outage::Remedy::none) last_error_.reset();
    if (remedy == Outage::Remedy::none || remedy == Outage::Remedy::wait || lasted < after_) return std::nullopt;
    if (!retry_at_.passed()) return last_error_ ? std::optional(Change{false, {}, {}, last_error_}) : std::nullopt;
    StepsOnly observer(observer_);
    Change change;
    if (remedy == Outage::Remedy::heal) {
        change = heal_to({}).value_or(Change{});
    } else {
        failover::SwitchOptions options = unattended_options();
        options.linked_since = outage_start() - link_margin;
        options.linked_at = linked_at_;
        options.promote = failover::best_restarted_replica(state);  // no user is there to choose
        change = change_of(switch_master(context_, own_command, std::move(options), observer));
    }
    last_error_ = change.error;
    retry_at_ = Deadline::after(retry_interval);
    return change;
}

std::optional<GuardFailover::Change> GuardFailover::heal_to(const std::string& keep) {
    if (!retry_at_.passed()) return std::nullopt;
    retry_at_ = Deadline::after(retry_interval);
    heal::HealRequest request;
    request.keep = keep;
    request.linked_since = outage_start() - restart_link_margin;
    StepsOnly observer(observer_);
    const Result<heal::Healed> healed = heal::heal(context_, request, observer);
    Change change = change_of(healed ? Result<changes::Ended>(healed->change) : fail(healed.error()));
    // The hint of a refusal adds a flag that the guard does not have.
    if (change.error && change.error->code == ErrorCode::refused) change.error->hint = Hint("heal");
    return change;
}

void GuardFailover::remember_links(const InstanceState& state) {
    for (const NodeState& node : state.nodes)
        if (node.is_connected_replica()) linked_at_[node.name] = SteadyClock::now();
}

TimePoint GuardFailover::outage_start() const {
    const TimePoint now = SteadyClock::now();
    return now - outage_.lasted(now);
}

}  // namespace redisctl::guard
