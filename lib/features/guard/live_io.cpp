#include "guard/live_io.h"

#include "changes/executor/clients/late_clients.h"
#include "changes/plan/journal.h"
#include "failover/switching.h"
#include "guard/job_process.h"
#include "heal/sync_labels.h"
#include "kube/pod_log.h"
#include "observe/guard_presence.h"
#include "runner/change_event.h"
#include "runner/instance_lock.h"
#include "session/node_container.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace redisctl::guard {

LiveIo::LiveIo(Context& context, const GuardOptions& options, const InstanceState& first, Poller& poller,
               changes::LeaseLock& lease, GuardLog& log)
    : context_(context), options_(options), first_(first), poller_(poller), lease_(lease), log_(log) {
    if (!options.master_service.empty()) service_.emplace(context, options.master_service);
    context.fleet().check_authority = [&lease] { return lease.validity(); };
}

LiveIo::~LiveIo() {
    context_.fleet().check_authority = [] { return Result<void>(); };
}

std::string LiveIo::holder() const {
    return changes::holder_identity(context_.environment(), log_.operation());
}

Result<std::string> LiveIo::read_record() {
    return changes::LeaseLock::peek(*context_.client(), first_.ns, observe::guard_lock_name(first_.name),
                                    Deadline::after(timing::request_timeout), observe::guard_lease_terms)
        .transform([](const changes::LockHolder& holder) { return holder.note; });
}

Result<const InstanceState*> LiveIo::observe() {
    cache_.begin_poll();
    TRY_ASSIGN(latest_, poller_.poll(cache_));
    client_.emplace(context_.loop(), context_.fleet(), state(), context_.client());
    // Someone else may have changed the Service. point_service() reports an error that matters.
    const kube::ReadCache::Scope cached(cache_);
    if (service_) (void)service_->read(state());
    return &state();
}

std::string LiveIo::ask_elected_master() {
    return guard::ask_elected_master(context_, latest_->found.inventory.instances.front());
}

Result<std::optional<OwnPod>> LiveIo::own_pod() {
    if (!own_pod_) {
        TRY_ASSIGN(own_pod_, read_own_pod(*context_.client(), context_.environment(), first_.ns));
    }
    return *own_pod_;
}

Result<std::vector<std::string>> LiveIo::read_log(const NodeState& node, model::WallTime since) {
    constexpr Millis timeout{1'000};
    kube::LogQuestion question{node.ns, node.pod, container_of(*pod_of(state(), node), node)};
    const auto age = std::chrono::ceil<std::chrono::seconds>(model::wall_clock_now() - since);
    question.since_seconds = std::max<int64_t>(age.count(), 1);
    question.tail = 10'000;
    return kube::read_log_lines(*context_.client(), std::move(question), Deadline::after(timeout));
}

Result<changes::LockHolder> LiveIo::peek_lock() {
    TRY_ASSIGN(changes::LockHolder found, changes::LeaseLock::peek(*context_.client(), first_.ns, first_.name,
                                                                   Deadline::after(timing::request_timeout)));
    const bool is_free = found.holder.empty() || found.holder == holder() ||
                         changes::has_ended_harmlessly(context_.environment(), found.holder);
    if (is_free) found.holder.clear();
    return found;
}

Result<std::unique_ptr<changes::Lock>> LiveIo::lock() {
    TRY_ASSIGN(auto held, changes::LeaseLock::acquire(*context_.client(), first_.ns, first_.name, holder(),
                                                      changes::takeover_for(context_, {}, "")));
    return held;
}

Result<changes::Ended> LiveIo::fail_over(const std::string& command, failover::SwitchOptions options,
                                         changes::ChangeObserver& observer) {
    return switch_master(context_, command, std::move(options), observer);
}

Result<changes::Ended> LiveIo::evacuate(const drain::EvacuateOptions& options, changes::ChangeObserver& observer) {
    return drain::evacuate(context_, options, observer, [&](failover::SwitchOptions how) {
        return switch_master(context_, "evacuate", std::move(how), observer);
    });
}

Result<changes::Ended> LiveIo::heal(const heal::HealRequest& request, changes::ChangeObserver& observer) {
    TRY_ASSIGN(heal::Healed healed, heal::heal(context_, request, observer));
    return std::move(healed.change);
}

Result<changes::Ended> LiveIo::sync_labels(changes::ChangeObserver& observer) {
    return heal::sync_labels(context_, {}, observer);
}

Result<Unfinished> LiveIo::end_unfinished_change(changes::ChangeObserver& observer) {
    return guard::end_unfinished_change(context_, state(), holder(), observer);
}

// For a change without a journal, which `history` knows only from its Event.
void LiveIo::publish_change(const char* command, const std::string& master, const std::string& replica) {
    changes::OperationResult change;
    change.operation = changes::new_operation();
    change.command = command;
    change.instance = first_.name;
    change.to = master;
    change.replica = replica;
    change.report.changed = true;
    change.report.outcome = changes::Outcome::done;
    const changes::ChangeEvent event(context_, state(), change);
}

void LiveIo::publish_warning(const NodeState& node, const char* reason, const std::string& message) {
    const changes::ChangeEvent event(context_, node, reason, message);
}

Result<std::unique_ptr<Job>> LiveIo::start(const JobRequest& request) {
    return start_job(context_, first_, request);
}

void LiveIo::add_service_duty(const Poll& poll, Reconciliation& out) {
    const NodeState* master = poll.state.node(poll.master);
    if (!service_ || master == nullptr) return;
    const bool is_beside_sentinels = poll.mode == GuardMode::beside_sentinels;
    // Beside Sentinels, another observation could wait for the silent master.
    ActionRule rule{.key = "service",
                    .subject = service_->name(),
                    .order = ActionRule::Order::preparation,
                    .exclusion = ActionRule::Exclusion::no_plan,
                    .evidence = ActionRule::Evidence::own_reads,
                    .outdates_poll = !is_beside_sentinels,
                    .after_failure = timing::quick_retry,
                    .after_success = is_beside_sentinels ? Millis(0) : timing::fast_interval};
    if (!service_->points_at(*master))
        out.actions.emplace_back(action::Prepared{rule, [this, master] { return point_service(*master); }});
    if (!is_beside_sentinels || !master->is_master()) return;

    rule.exclusion = ActionRule::Exclusion::own_lock;
    for (const NodeState& node : poll.state.nodes) {
        if (&node == master || !node.is_master()) continue;
        rule.key = "disconnect " + node.name;
        out.actions.emplace_back(
            action::Prepared{rule, [this, &node, master] { return disconnect_deposed_master(node, *master); }});
    }
}

Result<void> LiveIo::point_service(const NodeState& master) {
    TRY_ASSIGN(const bool is_moved, service_->point_at(state(), master));
    if (!is_moved) return {};
    log_.status.changes++;
    log_.notify({"service", master.name, changes::StepStatus::done, {}, {}},
                fmt::format("Service {} now routes to {}", service_->name(), master.name));
    publish_change("guard service", master.name, {});
    return {};
}

// Sentinels demote a running master about 10 s after they have replaced it, which discards the writes of that time.
Result<void> LiveIo::disconnect_deposed_master(const NodeState& deposed, const NodeState& master) {
    if (!service_->points_at(master) || !changes::close_writers(*client_, deposed.name, true)) return {};
    if (disconnected_.insert(deposed.view->run_id + master.view->replid).second)
        log_.notify({"disconnect", deposed.name, changes::StepStatus::done, {}, {}},
                    fmt::format("disconnected the clients of the former master {}", deposed.name));
    return {};
}

void LiveIo::add_other_duties(const Poll& poll, Reconciliation& out) {
    const NodeState* master = poll.state.node(poll.master);
    if (poll.mode == GuardMode::repairs_roles && master != nullptr) password_rollout_.on_poll(poll.state, *master, out);
    // Holding back the eviction of a standalone server would block the drain for good.
    if (!options_.ignores_drains && poll.mode != GuardMode::standalone)
        drains_.on_poll(poll.state, log_.status.master, !poll.is_cluster_settling, out);
    // The request must not delay a failover.
    if (poll.is_serving || (poll.mode == GuardMode::beside_sentinels && poll.state.health == model::Health::healthy))
        log_.status.permitted_pods = permissions_.permitted_pods(context_, poll.state.ns);
    if (!poll.is_serving || !options_.failover_after) return;
    if (std::optional<Alarm> alarm = permissions_.on_poll(context_, poll.state))
        out.alarms.push_back(std::move(*alarm));
}

void LiveIo::add_last_duties(Reconciliation& out) {
    if (!options_.ignores_drains) out.actions.push_back(drains_.release_holds());
}

}  // namespace redisctl::guard
