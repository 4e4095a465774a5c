#include "guard/loop.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "base/text.h"
#include "changes/executor/data_safeguard.h"
#include "changes/lock/lease_lock.h"
#include "changes/plan/journal.h"
#include "changes/plan/steps.h"
#include "failover/attach_task.h"
#include "guard/attach.h"
#include "guard/drain_watch.h"
#include "guard/failover.h"
#include "guard/guard.h"
#include "guard/saved_data.h"
#include "guard/sentinel_master.h"
#include "model/system_traits.h"
#include "observe/guard_presence.h"
#include "observe/observe.h"
#include "observe/roles.h"
#include "runner/change_event.h"
#include "runner/instance_lock.h"
#include "session/views.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::guard {

namespace {

using changes::LeaseLock;
using changes::StepReport;
using changes::StepStatus;

constexpr Millis lease_read_timeout{5'000};
// The old master's pod restarts as a master and accepts writes until it is attached, so poll faster meanwhile.
constexpr Millis fast_interval{100}, fast_period{60'000};
// A hung node must not delay the checks of the others.
constexpr Millis node_timeout{3'000};
constexpr Millis master_service_interval{200};
// Each attempt to save a node's data makes it fork, and holds the lock that `heal` needs.
constexpr Millis save_retry_interval{10'000};
// A master delays a full resync by repl-diskless-sync-delay, and until a running save has ended.
constexpr Millis sync_start_timeout{30'000};
constexpr Millis prune_interval{3'600'000};

class GuardLoop {
  public:
    GuardLoop(Context& context, const GuardOptions& options, changes::ChangeObserver& observer)
        : context_(context), options_(options), observer_(observer), id_(changes::new_operation()) {
        if (options.failover_after)
            guard_ = Guard(fmt::format("a replica is promoted after {} s",
                                       static_cast<double>(options.failover_after->count()) / 1000));
    }

    Result<changes::Ended> run() {
        // The connections are not named by the operation ID, because a switch refuses while another operation is
        // connected. A switch is safe beside a guard, which does nothing while the instance is locked.
        context_.begin_operation("guard");
        context_.answer_within(node_timeout);
        result_.operation = id_;
        result_.command = "guard";
        TRY_ASSIGN(Observation one, observe::roles_of_one(context_));
        InstanceState state = one.state();
        result_.instance = name_ = state.name;
        result_.ns = ns_ = state.ns;
        std::optional<Error> why;
        if (options_.failover_after) {
            TRY_ASSIGN(why, why_no_failover_by_guard(context_, state));
        }
        beside_sentinels_ = state.traits().home == model::Home::none;
        if (!why) why = why_unneeded(state);
        if (!why) why = why_no_master_service(state);
        if (why) return refused(*why);
        if (observer_.is_dry_run()) return show_plan(state);
        if (const Result<void> agreed = observer_.agree(name_, {}); !agreed) return refused(agreed.error());
        context_.choose(ns_, name_);
        if (const Result<void> taken = take_lease(); !taken) return refused(taken.error());
        if (options_.failover_after) {
            failover_.emplace(context_, *options_.failover_after, ns_, name_, observer_);
            failover_->remember_links(state);
            // Ending the change makes the first poll stale.
            if (failover_->end_unfinished()) {
                TRY_ASSIGN(one, observe::roles_of_one(context_));
                state = one.state();
            }
        }
        if (beside_sentinels_)
            elected_ = elected_master(state.sentinels);
        else
            guard_.observe(state, routed_node(state));
        if (!options_.ignores_drains) {
            drains_.emplace(context_, state, options_.overrides, std::bind_front(&GuardLoop::notify, this));
            drains_->on_poll(state, master());
        }
        notify({"watch", master(), StepStatus::started, {}, {}},
               fmt::format("watching {} every {} ms", state.full_name(), options_.interval.count()));
        if (!beside_sentinels_) report_alarms(act(state).alarms);
        while (pause()) {
            const Result<void> held = lease_->check();
            if (held)
                poll();
            else if (held.error().reason == reasons::lock_lost)
                return ended(held.error());
            else
                poll_failed(held.error());  // the guard never acts without its Lease
        }
        if (drains_) drains_->stop();
        return ended(std::nullopt);
    }

  private:
    const std::string& master() const { return beside_sentinels_ ? elected_ : guard_.master(); }

    changes::OperationResult refused(const Error& why) {
        result_.lost_bytes = 0;
        return ended(why);
    }

    Result<changes::Ended> show_plan(const InstanceState& state) {
        changes::Plan plan = changes::plan_about(state, result_.command);
        plan.context = context_.kube_context();
        plan.master = state.masters.agreed;
        std::vector<changes::Task> steps{
            {"watch", fmt::format("Check the nodes every {} ms.", options_.interval.count())}};
        if (!beside_sentinels_)
            steps.push_back(
                {"attach", "If a pod restarts as a second master, make it a replica of the current master."});
        if (!options_.ignores_drains)
            steps.push_back({"evacuate",
                             "Hold back the master's eviction with a PodDisruptionBudget, and switch over if its "
                             "Kubernetes node is cordoned or tainted."});
        if (service_)
            steps.push_back({"service", fmt::format("Point Service {} at the Sentinels' master.", service_->name())});
        if (options_.failover_after)
            steps.push_back({"failover", "If the master stays down, delete its pod and promote a replica."});
        TRY(observer_.planned({plan, steps}));
        return changes::Ended();
    }

    std::optional<Error> why_unneeded(const InstanceState& state) const {
        const bool has_sentinels = !state.sentinels.empty() && !state.traits().master_outside;
        if (context_.in_kubernetes() && (!beside_sentinels_ || has_sentinels)) return std::nullopt;
        return Error{ErrorCode::refused, fmt::format("{} does not need a guard", state.full_name()),
                     fmt::format("its deployment type is {}, which has no fixed master pod", state.system),
                     Hint("status"), "NO_HOME"};
    }

    std::optional<Error> why_no_master_service(const InstanceState& instance) {
        if (options_.master_service.empty()) return std::nullopt;
        if (!beside_sentinels_)
            return Error{ErrorCode::refused, "--master-service needs Sentinels",
                         "without them, each failover by redisctl updates the Services", Hint("guard"), "NO_SENTINELS"};
        const Result<void> usable = service_.emplace(context_, options_.master_service).read(instance);
        return usable ? std::nullopt : std::optional(usable.error());
    }

    // Only the first poll reads the Services.
    static std::string routed_node(const InstanceState& state) {
        std::string node;
        for (const ServiceState& service : state.routes) {
            if (service.type != "master") continue;
            if (service.ready.size() != 1 || (!node.empty() && node != service.ready.front())) return {};
            node = service.ready.front();
        }
        return node;
    }

    std::string guard_name() const { return observe::guard_lock_name(name_); }
    std::string holder() const { return changes::holder_identity(context_.environment(), id_); }

    Result<void> take_lease() {
        changes::Takeover takeover;
        takeover.any = true;
        takeover.wait = [this](const std::string& other) {
            context_.messages().note(fmt::format(
                "another guard ({}) holds the lock; waiting to see whether it is still running", printable(other)));
        };
        const auto before = LeaseLock::peek(*context_.client(), ns_, guard_name(), Deadline::after(lease_read_timeout));
        auto lease = LeaseLock::acquire(*context_.client(), ns_, guard_name(), holder(), takeover);
        if (!lease && lease.error().reason == reasons::locked)
            return fail(Error{ErrorCode::refused, fmt::format("another guard is already running for {}", name_),
                              lease.error().cause, "run only one guard per instance", reasons::locked});
        TRY(lease);
        lease_ = std::move(*lease);
        if (before && !before->holder.empty()) release_lock_of(before->holder);
        return {};
    }

    // Releases the instance lock of the previous guard, which must have been killed if its Lease could be taken. The
    // plan recorded on the lock stays.
    void release_lock_of(const std::string& dead) {
        const auto process = [](const std::string& one) { return one.substr(0, one.rfind('/')); };
        const auto lock = LeaseLock::peek(*context_.client(), ns_, name_, Deadline::after(lease_read_timeout));
        if (!lock || process(lock->holder) != process(dead)) return;
        changes::Takeover takeover;
        takeover.has_ended = [&](const std::string& other) { return other == lock->holder; };
        (void)LeaseLock::acquire(*context_.client(), ns_, name_, holder(), takeover);
    }

    // False if the guard must stop.
    bool pause() {
        const Millis interval = fast_until_.passed() ? options_.interval : std::min(options_.interval, fast_interval);
        const Deadline end = Deadline::after(interval);
        // The master Service is checked more often than the pods are listed.
        const bool follows = service_ && !found_.inventory.instances.empty();
        for (;;) {
            const Deadline wake = follows ? end.earlier(Deadline::after(master_service_interval)) : end;
            if (!context_.loop().pause(wake) || interrupt::count() > 0) return false;
            if (end.passed()) return true;
            if (lease_->check()) follow_sentinels();
        }
    }

    void follow_sentinels() {
        const fleet::Instance& instance = found_.inventory.instances.front();
        const std::string elected = ask_elected_master(context_, instance);
        const auto node = std::ranges::find(instance.nodes, elected, &fleet::Node::name);
        if (node == instance.nodes.end()) return;
        report_master(std::exchange(elected_, elected));
        if (!service_) return;
        const InstanceState state(instance);
        const Result<bool> moved = service_->point_at(state, *node);
        service_error_ = moved ? std::nullopt : std::optional(moved.error());
        if (!moved.value_or(false)) return;
        notify({"service", elected, StepStatus::done, {}, {}},
               fmt::format("Service {} now routes to {}", service_->name(), elected));
        record_change(state, "guard service", {});
    }

    // These changes have no journal, so `history` knows them only from their Events.
    void record_change(const InstanceState& state, const char* command, const std::string& replica) {
        result_.report.changed = true;
        changes::OperationResult change;
        change.operation = changes::new_operation();
        change.command = command;
        change.instance = name_;
        change.to = master();
        change.replica = replica;
        change.report.changed = true;
        change.report.outcome = changes::Outcome::done;
        const changes::ChangeEvent event(context_, state, change);
    }

    void poll_beside_sentinels() {
        const InstanceState instance(found_.inventory.instances.front());
        // Someone else may have changed the Service. point_at() reports an error that matters.
        if (service_) (void)service_->read(instance);
        follow_sentinels();
        std::vector<Judgement::Alarm> alarms;
        if (service_error_ && service_error_->code != ErrorCode::interrupted)
            alarms.push_back({service_->name(), *service_error_});
        watch_drains(instance, alarms);
        report_alarms(alarms);
    }

    void watch_drains(const InstanceState& instance, std::vector<Judgement::Alarm>& alarms) {
        if (!drains_) return;
        drains_->on_poll(instance, master());
        for (Judgement::Alarm& alarm : drains_->alarms()) alarms.push_back(std::move(alarm));
    }

    void poll() {
        Result<fleet::Found> found = context_.find(Context::Services::left_out);
        if (!found) return poll_failed(found.error());
        std::vector<fleet::Instance>& instances = found->inventory.instances;
        std::erase_if(instances, [&](const fleet::Instance& one) { return one.name != name_ || one.ns != ns_; });
        if (instances.empty())
            return poll_failed({ErrorCode::not_found, fmt::format("{} has no pods", name_), {}, {}, {}});
        if (beside_sentinels_) {
            found_ = std::move(*found);
            return poll_beside_sentinels();
        }
        std::vector<Views> views(1);
        ask_views(context_, instances, views);
        const std::string before = guard_.master();
        const InstanceState state = observe::state_of(context_, instances.front(), views.front());
        guard_.observe(state, {});
        report_master(before);
        Judgement judgement = act(state);
        if (failover_) fail_over(state, judgement);
        watch_drains(state, judgement.alarms);
        report_alarms(judgement.alarms);
        prune(state);
    }

    void prune(const InstanceState& state) {
        if (!next_prune_.passed()) return;
        next_prune_ = Deadline::after(prune_interval);
        const std::string directory = changes::journal_directory(context_.environment());
        for (const std::string& path : prune_saved_data(directory, state.names()))
            context_.messages().note(
                fmt::format("deleted {}, which was saved over {} days ago", path, saved_data_retention.count()));
    }

    void report_master(const std::string& before) {
        if (master() == before) return;
        notify({"master", master(), StepStatus::done, {}, {}},
               fmt::format("{} is the master now, not {}", master(), before));
    }

    // Makes at most one change; the next poll shows its effect.
    void fail_over(const InstanceState& state, Judgement& judgement) {
        const auto has_own_data = [](const Judgement::Alarm& alarm) {
            return alarm.error.reason == reasons::diverged || alarm.error.reason == reasons::unrelated;
        };
        std::optional<GuardFailover::Change> change = failover_->end_unfinished();
        if (!change) change = failover_->on_poll(state);
        if (!change && std::ranges::any_of(judgement.alarms, has_own_data))
            change = failover_->heal_to(guard_.master());
        if (change) apply_change(*change, judgement);
    }

    void apply_change(const GuardFailover::Change& change, Judgement& judgement) {
        const std::string before = guard_.master();
        result_.report.changed |= change.changed;
        if (!change.master.empty()) {
            guard_.was_promoted(change.master, change.from);
            fast_until_ = Deadline::after(fast_period);
        }
        report_master(before);
        if (change.changed || change.error) judgement.alarms.clear();
        if (change.error) judgement.alarms.push_back({before, *change.error});
    }

    void poll_failed(const Error& error) {
        if (failover_) failover_->poll_failed();
        if (error.code != ErrorCode::interrupted) report_alarms({{"", error}});
    }

    Judgement act(const InstanceState& instance) {
        const interrupt::Patience timeout(2);  // the first Ctrl-C lets a running attachment finish
        Judgement judgement = guard_.judge(ask_own_writes(context_.fleet(), instance, guard_.suspects()));
        std::erase_if(withheld_, [](const auto& entry) { return entry.second.retry_at.passed(); });
        std::erase_if(judgement.attach, [&](const Judgement::Attach& one) { return withheld_.contains(one.node); });
        if (judgement.attach.empty()) watch_links(instance, judgement);
        // A second master accepts writes until it is attached, so no attachment waits for an Event.
        for (const std::string& node : attach_all(instance, judgement)) record_change(instance, "guard attach", node);
        for (const auto& [node, withheld] : withheld_) {
            const bool has_alarm = std::ranges::count(judgement.alarms, node, &Judgement::Alarm::node) > 0;
            if (!has_alarm) judgement.alarms.push_back({node, withheld.error});
        }
        return judgement;
    }

    // Returns the attached nodes. Adds an alarm for each node if the instance is locked.
    std::vector<std::string> attach_all(const InstanceState& instance, Judgement& judgement) {
        if (judgement.attach.empty()) return {};
        // Take the lock, so as not to interfere with a running switch.
        const Deadline judgement_expires = Deadline::after(lease_read_timeout);
        const auto lock =
            LeaseLock::acquire(*context_.client(), ns_, name_, holder(), changes::takeover_for(context_, {}, ""));
        // After the wait for an abandoned Lease, the next poll decides again.
        if (lock && judgement_expires.passed()) return {};
        std::vector<std::string> attached;
        for (const Judgement::Attach& target : judgement.attach) {
            if (!lock)
                judgement.alarms.push_back({target.node, lock.error()});
            else if (attach(instance, target))
                attached.push_back(target.node);
        }
        return attached;
    }

    bool attach(const InstanceState& instance, const Judgement::Attach& target) {
        const TimePoint began = SteadyClock::now();
        notify({"attach", target.node, StepStatus::started, {}, {}}, "");
        const Result<changes::LinkState> link = guard::attach(context_, instance, guard_, target);
        Result<void> attached;
        if (!link) attached = fail(link.error());
        if (link && !is_accepted(*link)) attached = fail(not_linked(target.node));
        const Deadline alarm_at = Deadline::after(attached ? sync_start_timeout : Millis(0));
        if (link) unlinked_.insert_or_assign(target.node, Unlinked{target.run_id, alarm_at});
        if (!attached && attached.error().reason == changes::data_at_risk_reason)
            withheld_.insert_or_assign(target.node, Withheld{attached.error(), Deadline::after(save_retry_interval)});
        const auto took = std::chrono::duration_cast<Micros>(SteadyClock::now() - began);
        notify(
            {"attach", target.node, attached ? StepStatus::done : StepStatus::failed, took,
             attached ? std::nullopt : std::optional(attached.error())},
            target.was_master
                ? fmt::format("{} came back as a second master and now replicates from {}", target.node,
                              guard_.master())
                : fmt::format("{} came back as a replica of the chart's initial master pod, and now replicates from {}",
                              target.node, guard_.master()));
        return link.has_value();
    }

    static bool is_accepted(changes::LinkState link) {
        return link == changes::LinkState::in_sync || link == changes::LinkState::syncing;
    }

    Error not_linked(const std::string& node) const {
        return {ErrorCode::conflict, fmt::format("{} does not replicate from {}", node, guard_.master()),
                "it was attached, but its link to the master is down", Hint("doctor"), changes::not_linked_reason};
    }

    // A replica that the master turns away also reports a sync in progress, for a moment of each attempt.
    bool is_resyncing(const InstanceState& instance, const redis::NodeView& replica) const {
        const redis::NodeView* master = instance.view_of(guard_.master());
        if (replica.sync_in_progress != true || master == nullptr) return false;
        const auto is_served = [](const redis::AttachedReplica& line) { return line.state != "online"; };
        return replica.loading == true || std::ranges::any_of(master->replicas, is_served);
    }

    // Follows each attached node until it is in sync, because a full resync can take minutes and can fail.
    void watch_links(const InstanceState& instance, Judgement& judgement) {
        std::erase_if(unlinked_, [&](const auto& entry) {
            const redis::NodeView* view = instance.view_of(entry.first);
            const bool has_restarted = view != nullptr && view->run_id != entry.second.run_id;
            if (has_restarted || instance.node(entry.first) == nullptr || entry.first == guard_.master()) return true;
            return instance.node(entry.first)->is_connected_replica() && return_to_service(entry.first);
        });
        for (auto& [name, unlinked] : unlinked_) {
            const NodeState& node = *instance.node(name);
            if (!node.is_replica()) continue;
            const bool has_link = node.view->link_up == true || is_resyncing(instance, *node.view);
            if (has_link) unlinked.alarm_at = Deadline::after(sync_start_timeout);
            if (unlinked.alarm_at.passed()) judgement.alarms.push_back({name, not_linked(name)});
        }
    }

    // False if it must be tried again. The polls do not read the Services.
    bool return_to_service(const std::string& node) {
        const Result<Observation> seen = observe::roles_of_one(context_);
        if (!seen) return false;
        if (!needs_service(seen->state(), node, guard_.master())) return true;
        const auto lock =
            LeaseLock::acquire(*context_.client(), ns_, name_, holder(), changes::takeover_for(context_, {}, ""));
        if (lock) follow_service(context_, seen->state(), node, guard_.master());
        return lock.has_value();
    }

    // Reports an alarm when it begins and when it ends, not at every poll.
    void report_alarms(const std::vector<Judgement::Alarm>& alarms) {
        std::map<std::string, std::string> now;
        for (const Judgement::Alarm& alarm : alarms) {
            now[alarm.node] = alarm.error.message + alarm.error.cause;
            if (const auto reported = alarms_.find(alarm.node);
                reported != alarms_.end() && reported->second == now[alarm.node])
                continue;
            notify({"alarm", alarm.node, StepStatus::failed, {}, alarm.error}, "");
        }
        for (const auto& [node, what] : alarms_)
            if (!now.contains(node)) notify({"calm", node, StepStatus::done, {}, {}}, "the alarm has cleared");
        alarms_ = std::move(now);
    }

    void notify(const StepReport& report, const std::string& sentence) {
        observer_.step(id_, ++seq_, report, sentence);
    }

    changes::OperationResult ended(const std::optional<Error>& why) {
        using enum changes::Outcome;
        if (drains_ && drains_->has_moved_master()) result_.report.changed = true;
        if (why) result_.report.errors.push_back(*why);
        result_.report.outcome = why                      ? (result_.report.changed ? incomplete : refused)
                                 : result_.report.changed ? done
                                                          : noop;
        result_.to = master();
        return std::move(result_);
    }

    Context& context_;
    const GuardOptions options_;
    changes::ChangeObserver& observer_;
    std::string id_, name_, ns_;
    Guard guard_;
    std::unique_ptr<LeaseLock> lease_;  // the guard's own; the instance lock is taken for each change
    std::optional<GuardFailover> failover_;
    std::optional<DrainWatch> drains_;
    bool beside_sentinels_ = false;
    fleet::Found found_;   // beside Sentinels: the pods of the last poll
    std::string elected_;  // beside Sentinels: the last master that they agreed on
    std::optional<MasterService> service_;
    std::optional<Error> service_error_;
    Deadline fast_until_ = Deadline::after(Millis(0));
    Deadline next_prune_ = Deadline::after(Millis(0));
    changes::OperationResult result_;
    std::map<std::string, std::string> alarms_;  // by node: the alarm last reported
    struct Withheld {
        Error error;
        Deadline retry_at;
    };
    std::map<std::string, Withheld> withheld_;  // by node: attachments that would have discarded unsaved data
    struct Unlinked {
        std::string run_id;
        Deadline alarm_at;
    };
    std::map<std::string, Unlinked> unlinked_;  // by node: attached, and not yet seen in sync
    int seq_ = 0;
};

}  // namespace

Result<changes::Ended> keep_guard(Context& context, const GuardOptions& options, changes::ChangeObserver& observer) {
    return GuardLoop(context, options, observer).run();
}

}  // namespace redisctl::guard
