#include "guard/loop.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "base/text.h"
#include "changes/lock/lease_lock.h"
#include "changes/plan/journal.h"
#include "changes/runner/change.h"
#include "guard/attach.h"
#include "guard/failover.h"
#include "guard/guard.h"
#include "health/one_instance.h"
#include "session/look.h"
#include "session/views.h"
#include "topology/join.h"
#include "topology/system_traits.h"

#include <fmt/core.h>

#include <algorithm>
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

constexpr Millis lease_read_in{5'000};
// The deposed master's pod comes back as a master: it takes writes until it is attached.
constexpr Millis look_closely_every{100}, returns_within{60'000};
// A node that hangs must not keep the guard from the others.
constexpr Millis node_answers_in{3'000};

class Watching {
  public:
    Watching(Context& context, const GuardOptions& options, changes::ChangeObserver& observer)
        : context_(context),
          options_(options),
          interval_(options.interval),
          observer_(observer),
          id_(changes::new_operation()) {
        if (options.failover_after)
            guard_ = Guard(fmt::format("a replica becomes the master after {} s",
                                       static_cast<double>(options.failover_after->count()) / 1000));
    }

    Result<changes::Ended> run() {
        // Not by its id: switches refuse while another operation is connected, and may go on beside a guard, which does
        // nothing while the instance is locked.
        context_.begin_operation("guard");
        context_.answer_within(node_answers_in);
        result_.operation = id_;
        result_.command = "guard";
        TRY_ASSIGN(OneInstance one, one_instance(context_));
        const topology::Picture& picture = one.facts.picture;
        result_.instance = name_ = picture.name;
        result_.ns = ns_ = picture.ns;
        std::optional<Error> why;
        if (options_.failover_after) {
            TRY_ASSIGN(why, why_no_failover_by_guard(context_, one));
        }
        if (!why) why = why_not(one);
        if (why) return refused(*why);
        if (observer_.is_dry_run()) return show_plan(picture);
        if (const Result<void> agreed = observer_.agree(name_, {}); !agreed) return refused(agreed.error());
        context_.choose(ns_, name_);
        if (const Result<void> taken = take_lease(); !taken) return refused(taken.error());
        if (options_.failover_after) {
            failover_.emplace(context_, *options_.failover_after, ns_, name_, observer_);
            // What was seen before is not so any more.
            if (failover_->end_left()) {
                TRY_ASSIGN(one, one_instance(context_));
            }
        }
        guard_.see(one.facts.instance, picture, where_services_lead(picture));
        say({"watch", guard_.master(), StepStatus::started, {}, {}},
            fmt::format("watching {} every {} ms", picture.full_name(), interval_.count()));
        raise(act(one.facts.instance).alarms);
        while (pause()) {
            const Result<void> kept = lease_->check();
            if (kept)
                look_again();
            else if (kept.error().reason == reasons::lock_lost)
                return ended(kept.error());
            else
                cannot_look(kept.error());  // without the Lease nothing is done
        }
        return ended(std::nullopt);
    }

  private:
    changes::OperationResult refused(const Error& why) {
        result_.lost_bytes = 0;
        return ended(why);
    }

    Result<changes::Ended> show_plan(const topology::Picture& picture) {
        changes::Plan plan;
        plan.command = result_.command;
        plan.instance = name_;
        plan.ns = ns_;
        plan.system = picture.system;
        plan.context = context_.kube_context();
        plan.master = picture.master;
        std::vector<changes::Task> steps{{"watch", fmt::format("Check the nodes every {} ms.", interval_.count())},
                                         {"attach", "Make a pod that restarts as a second master follow the master."}};
        if (options_.failover_after)
            steps.push_back({"failover", "If the master stays down, delete its pod and promote a replica."});
        TRY(observer_.planned({plan, steps}));
        return changes::Ended();
    }

    std::optional<Error> why_not(const OneInstance& one) const {
        const topology::Picture& picture = one.facts.picture;
        if (context_.in_kubernetes() && picture.traits().home != topology::Home::none) return std::nullopt;
        return Error{ErrorCode::refused, fmt::format("{} needs no guard", picture.full_name()),
                     fmt::format("its system is {}: no pod becomes the master at every start", picture.system),
                     "redisctl status", "NO_HOME"};
    }

    // One of the first look's reasons; the looks after it do without the Services.
    static std::string where_services_lead(const topology::Picture& picture) {
        std::string node;
        for (const topology::ServicePicture& service : picture.services) {
            if (service.type != "master") continue;
            if (service.ready.size() != 1 || (!node.empty() && node != service.ready.front())) return {};
            node = service.ready.front();
        }
        return node;
    }

    std::string guard_name() const { return "guard-" + name_; }
    std::string holder() const { return changes::holder_identity(context_.environment(), id_); }

    Result<void> take_lease() {
        changes::Takeover takeover;
        takeover.any = true;
        takeover.wait = [this](const std::string& other) {
            context_.messages().note(fmt::format(
                "another guard ({}) holds the lock; waiting to see whether it still runs", printable(other)));
        };
        const auto before = LeaseLock::peek(*context_.client(), ns_, guard_name(), Deadline::after(lease_read_in));
        auto lease = LeaseLock::acquire(*context_.client(), ns_, guard_name(), holder(), takeover);
        if (!lease && lease.error().reason == reasons::locked)
            return fail(Error{ErrorCode::refused, fmt::format("another guard already watches {}", name_),
                              lease.error().cause, "one guard is enough", reasons::locked});
        TRY(lease);
        lease_ = std::move(*lease);
        if (before && *before) free_lock_of((*before)->holder);
        return {};
    }

    // The guard before this one was killed, or its Lease would not be ours: what it had locked nobody else gives back.
    // What is noted there stays.
    void free_lock_of(const std::string& dead) {
        const auto process = [](const std::string& one) { return one.substr(0, one.rfind('/')); };
        const auto lock = LeaseLock::peek(*context_.client(), ns_, name_, Deadline::after(lease_read_in));
        if (dead.empty() || !lock || !*lock || process((*lock)->holder) != process(dead)) return;
        changes::Takeover takeover;
        takeover.has_ended = [&](const std::string& other) { return other == (*lock)->holder; };
        (void)LeaseLock::acquire(*context_.client(), ns_, name_, holder(), takeover);
    }

    // False when it is to end.
    bool pause() {
        const Millis between = old_returns_.passed() ? interval_ : std::min(interval_, look_closely_every);
        const Result<void> slept = context_.loop().pause(Deadline::after(between));
        return interrupt::count() == 0 && slept;
    }

    // One API call and one round trip.
    void look_again() {
        Result<fleet::Found> found = context_.find(Context::Services::left_out);
        if (!found) return cannot_look(found.error());
        std::vector<fleet::Instance>& instances = found->inventory.instances;
        std::erase_if(instances, [&](const fleet::Instance& one) { return one.name != name_ || one.ns != ns_; });
        if (instances.empty())
            return cannot_look({ErrorCode::not_found, fmt::format("{} has no pods", name_), {}, {}, {}});
        std::vector<Views> views(1);
        ask_views(context_, instances, views);
        const std::string before = guard_.master();
        const topology::Picture picture = picture_of(context_, instances.front(), views.front());
        guard_.see(instances.front(), picture, {});
        tell_master(before);
        Judgement judgement = act(instances.front());
        if (failover_) fail_over(instances.front(), picture, views.front(), judgement);
        raise(judgement.alarms);
    }

    void tell_master(const std::string& before) {
        if (guard_.master() == before) return;
        say({"master", guard_.master(), StepStatus::done, {}, {}},
            fmt::format("{} is the master now, not {}", guard_.master(), before));
    }

    // One change at a time: the next look shows what came of it.
    void fail_over(const fleet::Instance& instance, const topology::Picture& picture, const Views& views,
                   Judgement& judgement) {
        const auto has_its_own = [](const Judgement::Alarm& alarm) {
            return alarm.error.reason == reasons::diverged || alarm.error.reason == reasons::unrelated;
        };
        std::optional<GuardFailover::Change> change = failover_->end_left();
        if (!change) change = failover_->look(instance, picture, views);
        if (!change && std::ranges::any_of(judgement.alarms, has_its_own))
            change = failover_->bring_together(guard_.master());
        if (change) take(*change, judgement);
    }

    void take(const GuardFailover::Change& change, Judgement& judgement) {
        const std::string before = guard_.master();
        result_.report.changed = result_.report.changed || change.changed;
        if (!change.master.empty()) {
            guard_.was_promoted(change.master, change.from);
            old_returns_ = Deadline::after(returns_within);
        }
        tell_master(before);
        if (change.changed || change.error) judgement.alarms.clear();
        if (change.error) judgement.alarms.push_back({before, *change.error});
    }

    void cannot_look(const Error& error) {
        if (failover_) failover_->cannot_look();
        if (error.code != ErrorCode::interrupted) raise({{"", error}});
    }

    Judgement act(const fleet::Instance& instance) {
        const interrupt::Patience patience(2);  // the first Ctrl-C waits for what was begun
        std::map<std::string, Result<OwnWrites>> writes = ask_own_writes(context_.fleet(), instance, guard_.suspects());
        Judgement judgement = guard_.judge(writes);
        if (!judgement.attach.empty()) {
            // Not in the middle of somebody's switch: it knows what it does.
            const auto lock = LeaseLock::acquire(*context_.client(), ns_, name_, holder(), {});
            for (const Judgement::Attach& one : judgement.attach) {
                if (lock)
                    attach(instance, one);
                else
                    judgement.alarms.push_back({one.node, lock.error()});
            }
        }
        return judgement;
    }

    void attach(const fleet::Instance& instance, const Judgement::Attach& one) {
        const TimePoint began = SteadyClock::now();
        say({"attach", one.node, StepStatus::started, {}, {}}, "");
        const Result<void> attached = guard::attach(context_.fleet(), instance, guard_, one);
        result_.report.changed = result_.report.changed || attached;
        const auto took = std::chrono::duration_cast<Micros>(SteadyClock::now() - began);
        say({"attach", one.node, attached ? StepStatus::done : StepStatus::failed, took,
             attached ? std::nullopt : std::optional(attached.error())},
            fmt::format("{} came back as {} and follows {}", one.node,
                        one.was_master ? "a second master" : "a replica of the chart's default pod", guard_.master()));
    }

    // Each alarm is told when it begins and when it has ended, not at every look.
    void raise(const std::vector<Judgement::Alarm>& alarms) {
        std::map<std::string, std::string> now;
        for (const Judgement::Alarm& alarm : alarms) {
            now[alarm.node] = alarm.error.message + alarm.error.cause;
            if (const auto told = alarms_.find(alarm.node); told != alarms_.end() && told->second == now[alarm.node])
                continue;
            say({"alarm", alarm.node, StepStatus::failed, {}, alarm.error}, "");
        }
        for (const auto& [node, what] : alarms_)
            if (!now.contains(node)) say({"calm", node, StepStatus::done, {}, {}}, "the alarm has ended");
        alarms_ = std::move(now);
    }

    void say(const StepReport& report, const std::string& sentence) {
        observer_.step(id_, ++seq_, report, sentence);
    }

    changes::OperationResult ended(const std::optional<Error>& why) {
        using enum changes::Outcome;
        if (why) result_.report.errors.push_back(*why);
        result_.report.outcome = why                      ? (result_.report.changed ? incomplete : refused)
                                 : result_.report.changed ? done
                                                          : noop;
        result_.to = guard_.master();
        return std::move(result_);
    }

    Context& context_;
    const GuardOptions options_;
    const Millis interval_;
    changes::ChangeObserver& observer_;
    std::string id_, name_, ns_;
    Guard guard_;
    std::unique_ptr<LeaseLock> lease_;  // of the guard; the instance's own is taken for each change
    std::optional<GuardFailover> failover_;
    Deadline old_returns_ = Deadline::after(Millis(0));
    changes::OperationResult result_;
    std::map<std::string, std::string> alarms_;  // by node: what was told
    int seq_ = 0;
};

}  // namespace

Result<changes::Ended> keep_guard(Context& context, const GuardOptions& options, changes::ChangeObserver& observer) {
    return Watching(context, options, observer).run();
}

}  // namespace redisctl::guard
