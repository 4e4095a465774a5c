#include "changes/executor/executor.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "changes/executor/conditions.h"
#include "changes/executor/promotion.h"
#include "redis/node_view.h"

#include <fmt/core.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

namespace redisctl::changes {

namespace {

constexpr Millis longest_look{5'000}, shortest_look{200};
constexpr Millis condition_answered_in{1'000};
constexpr Millis loads_within{30'000};
constexpr Millis look_again_in{500}, look_again_at_once_in{20};
// Behind the switch: as long as a container takes to come back.
constexpr Millis master_gone_after{4'000};
// For a network that is interrupted in the middle of a change.
constexpr Millis network_returns_within{15'000};

// For how long a plan lets writers be refused, or wait: as its steps say.
Millis limit_of_writers(const Plan& plan) {
    int64_t limit = 0;
    for (const Step& step : plan.steps) {
        if (const auto* over = std::get_if<HandOver>(&step.action)) limit = std::max(limit, over->timeout_ms);
        if (const auto* catch_up = std::get_if<CatchUp>(&step.action)) limit = std::max(limit, catch_up->timeout_ms);
        if (const auto* failover = std::get_if<SentinelFailover>(&step.action))
            limit = std::max(limit, failover->refuse.empty() ? failover->held_ms : 2 * failover->held_ms);
    }
    return Millis(limit);
}

Error not_so(const Step& step, const Holds& holds, std::string_view when) {
    const ErrorCode code = holds.truth == Truth::no ? ErrorCode::conflict : ErrorCode::timeout;
    return Error{code, fmt::format("{}: {}", step.id, holds.found),
                 fmt::format("this differs from what the plan expects {} the step", when), "redisctl status",
                 holds.truth == Truth::no ? "" : std::string(uncertain)};
}

class Run {
  public:
    Run(InstanceClient& world, Journal& journal, Observer& observer, const Plan& plan)
        : world_(world), journal_(journal), observer_(observer), plan_(plan), limit_(limit_of_writers(plan)) {}

    Report forward(const std::set<std::string>& begun, Readings known) {
        report_.readings = std::move(known);
        size_t first = 0;
        if (!begun.empty()) {
            begun_ = begun;
            report_.changed = true;
            if (Result<void> read = committed_before(); !read) return unknown(std::move(read).error());
            if (report_.committed) first = behind_commit();
            for (size_t i = 0; i < first; i++) tell(plan_.steps[i], StepStatus::already, Micros(0), {});
        }
        for (size_t i = first; i < plan_.steps.size(); i++) {
            const Step& step = plan_.steps[i];
            std::optional<Error> stop = report_.committed ? std::nullopt : asked_to_stop(step);
            Result<void> done = stop ? fail(*stop) : run(step);
            if (!done && is_worth_repeating(step, done.error())) done = run(step);
            if (done) continue;
            if (!stop && interrupt::count() > 0 && stops_at_signal(step)) {
                stop = Error{ErrorCode::interrupted, fmt::format("stopped during {}", step.id), {}, {}, {}};
                if (report_.committed) {
                    report_.errors.push_back(std::move(*stop).with_hint("redisctl resume"));
                    break;
                }
                done = fail(*stop);
            }
            if (new_master_died_) {
                report_.errors.push_back(died());
                break;
            }
            if (!step.essential && !stop) {
                report_.warnings.push_back(std::move(done).error());
                continue;
            }
            if (step.commits && done.error().reason == uncertain) return unknown(std::move(done).error());
            if (!report_.committed) {
                if (Result<void> seen = observe_promotion(); !seen) return unknown(std::move(seen).error());
                if (!report_.committed) return back(std::move(done).error());
                i = behind_commit() - 1;
                tell(plan_.steps[i], StepStatus::done, Micros(0), {});
                continue;
            }
            // One replica that does not follow must not keep the others, or the clients, from the new master.
            report_.errors.push_back(std::move(done).error());
        }
        report_.outcome = !report_.errors.empty() ? Outcome::incomplete
                          : report_.changed       ? Outcome::done
                                                  : Outcome::noop;
        return std::move(report_);
    }

    Report backward(const std::set<std::string>& begun) {
        begun_ = begun;
        report_.changed = !begun.empty();
        if (Result<void> seen = observe_promotion(); !seen) return unknown(std::move(seen).error());
        if (Result<void> read = committed_before(); !read) return unknown(std::move(read).error());
        if (report_.committed) {
            report_.outcome = Outcome::refused;
            report_.errors.push_back(too_late());
            return std::move(report_);
        }
        Report report = back(std::nullopt);
        // It died before it began anything: as it was is as it was to become.
        if (report.outcome == Outcome::refused) report.outcome = Outcome::rolled_back;
        return report;
    }

  private:
    // A node that falls silent while writers are refused is not waited for when their time is over: all is undone then.
    Deadline look_until() const {
        const Deadline longest = Deadline::after(longest_look);
        const std::optional<TimePoint>& opened = report_.readings.window_opened;
        if (!opened || report_.committed) return longest;
        return longest.earlier(Deadline(std::max(*opened + limit_, SteadyClock::now() + shortest_look)));
    }

    size_t behind_commit() const {
        for (size_t i = 0; i < plan_.steps.size(); i++)
            if (plan_.steps[i].commits) return i + 1;
        return 0;
    }

    Error too_late() const {
        if (!plan_.to.empty())
            return {ErrorCode::refused,
                    fmt::format("{} is already the master, so the change cannot be undone", plan_.to),
                    {},
                    "redisctl resume\nredisctl failover --promote " + plan_.from,
                    {}};
        return {ErrorCode::refused,
                fmt::format("{} is done, so the change cannot be undone", plan_.steps[behind_commit() - 1].id),
                {},
                "redisctl resume",
                {}};
    }

    // Did the killed run pass the point of no return? The servers say so, not the journal.
    Result<void> committed_before() {
        for (const Step& step : plan_.steps) {
            if (!step.commits) continue;
            const Holds holds = known(step.already);
            if (holds.truth == Truth::unknown) return fail(not_so(step, holds, "before"));
            report_.committed = holds.truth == Truth::yes;
        }
        return {};
    }

    // Before any undo. A promotion that came through after all makes the switch committed.
    Result<void> observe_promotion() {
        const Step* commit = commit_step(plan_);
        if (commit == nullptr || !begun_.contains(commit->id)) return {};
        const auto forget_offset = [this] {
            report_.readings.final_offset.reset();
            (void)journal_.keep({{"record", "reading"}});
        };
        TRY_ASSIGN(report_.committed, was_promoted(world_, plan_, forget_offset));
        return {};
    }

    // After the promotion, a change that got no answer is sent once more as soon as the new master is reachable.
    bool is_worth_repeating(const Step& step, const Error& error) {
        if (!report_.committed || new_master_died_ || plan_.engine.empty() || !is_changing(step.action)) return false;
        if (error.code != ErrorCode::timeout) return false;
        if (!network_due_) network_due_ = Deadline::after(network_returns_within);
        while (!network_due_->passed()) {
            const Answer answer = world_.ask_one({plan_.to, {{"PING"}}}, look_again_in);
            if (answer) return true;
            if (!may_have_arrived(answer.error()) || !world_.pause(Millis(100))) break;
        }
        return false;
    }

    // A command that was given up must not run after the undo. Any answer of its node proves that it cannot.
    Result<void> end_abandoned_changes() {
        for (const Deadline end = Deadline::after(network_returns_within);;) {
            for (const std::string& node : world_.nodes_with_abandoned_changes())
                (void)world_.ask_one({node, {{"PING"}}}, look_again_in);
            const std::vector<std::string> nodes = world_.nodes_with_abandoned_changes();
            if (nodes.empty()) return {};
            if (end.passed() || !world_.pause(Millis(100)))
                return fail(
                    Error{ErrorCode::timeout,
                          fmt::format("a command that was given up may still run on {}", fmt::join(nodes, ", ")),
                          "its connection could not be closed there", "redisctl abort", std::string(uncertain)});
        }
    }

    // A signal ends a step that only waits, unless a new master has been promoted and the remaining steps route to it.
    bool stops_at_signal(const Step& step) const {
        const bool moves_master = !plan_.to.empty() && plan_.replica.empty();
        return std::holds_alternative<Wait>(step.action) && !step.commits && !(report_.committed && moves_master);
    }

    std::optional<Error> asked_to_stop(const Step& step) {
        if (interrupt::count() == 0 && observer_.may_go_on(step)) return std::nullopt;
        return Error{ErrorCode::interrupted, fmt::format("stopped before {}", step.id), {}, {}, {}};
    }

    void tell(const Step& step, StepStatus status, Micros took, std::optional<Error> error) {
        StepReport report{step.id, step.node, status, took, std::move(error)};
        observer_.on(step, report);
        if (status == StepStatus::started) return;
        journal_.note(step_record(report));
        const auto same = std::find_if(report_.steps.begin(), report_.steps.end(),
                                       [&](const StepReport& one) { return one.id == step.id; });
        if (same == report_.steps.end())
            report_.steps.push_back(std::move(report));
        else
            *same = std::move(report);
    }

    Result<void> run(const Step& step) {
        const TimePoint began = SteadyClock::now();
        const auto took = [&] { return std::chrono::duration_cast<Micros>(SteadyClock::now() - began); };
        if (!step.already.empty() && all_hold(world_, plan_, step.already, look_until()).truth == Truth::yes) {
            report_.committed = report_.committed || step.commits;
            tell(step, StepStatus::already, took(), {});
            return {};
        }
        tell(step, StepStatus::started, Micros(0), {});
        Result<void> done = attempt(step);
        if (done && step.commits) report_.committed = true;
        tell(step, done ? StepStatus::done : StepStatus::failed, took(),
             done ? std::nullopt : std::optional(done.error()));
        return done;
    }

    // A connection that broke while we waited is made anew: only a node that stays silent leaves it unknown.
    Holds known(const std::vector<Condition>& conditions) {
        const Deadline deadline = look_until();
        for (;;) {
            Holds holds = all_hold(world_, plan_, conditions, deadline);
            if (holds.truth != Truth::unknown || deadline.passed() || !world_.pause(Millis(50))) return holds;
        }
    }

    // What a broken connection swallowed is said once more where the only way is on: a second REPLICAOF does what the
    // first did. A second FAILOVER would not, nor a second SENTINEL FAILOVER; both are looked after by themselves.
    bool may_repeat(const Step& step) const {
        const bool once =
            std::holds_alternative<HandOver>(step.action) || std::holds_alternative<SentinelFailover>(step.action);
        return report_.committed || (step.commits && !once);
    }

    // The settings that a step changed, as long as those behind it only wait for others to see them.
    const Step* kept_for(const Step& step) const {
        if (!std::holds_alternative<Wait>(step.action)) return nullptr;
        const auto waits = [](const Step& one) { return std::holds_alternative<Wait>(one.action); };
        const auto before = std::find_if_not(std::reverse_iterator(plan_.steps.begin() + (&step - plan_.steps.data())),
                                             plan_.steps.rend(), waits);
        if (before == plan_.steps.rend() || !begun_.contains(before->id) || before->commits) return nullptr;
        const bool settings = std::holds_alternative<Send>(before->action) && !before->after.empty() &&
                              std::all_of(before->after.begin(), before->after.end(), [](const Condition& condition) {
                                  return std::holds_alternative<SettingIs>(condition);
                              });
        return settings ? &*before : nullptr;
    }

    // Until its conditions hold. The Spotahome operator gives every node its own settings when it looks,
    // replica-priority too (spec.redis.customConfig): what was set back meanwhile is set again. Set back once it may be
    // so at any time, and whoever is to see it asks once in a while: from then on it is hardly ever otherwise.
    Holds wait_for(const Step& step) {
        const Millis patience(step.patience_ms);
        const Step* kept = kept_for(step);
        Deadline end = Deadline::after(patience);
        for (Millis look_in = look_again_in; kept != nullptr && !end.passed();) {
            Holds after = await(world_, plan_, step.after, Deadline::after(std::min(look_in, end.left())));
            if (after.truth == Truth::yes || !world_.pause(Millis(1))) return after;
            if (known(kept->after).truth != Truth::no || !perform(world_, kept->action, report_.readings)) continue;
            if (std::exchange(look_in, look_again_at_once_in) == look_again_in) end = Deadline::after(2 * patience);
        }
        if (kept == nullptr && report_.committed) return wait_behind_switch(step, end);
        return await(world_, plan_, step.after, kept == nullptr ? end : Deadline::after(Millis(0)));
    }

    // All that is waited for needs the new master: when it has died as well nobody waits for the rest.
    Holds wait_behind_switch(const Step& step, Deadline end) {
        if (plan_.to.empty()) return await(world_, plan_, step.after, end);
        for (std::optional<TimePoint> silent_since;;) {
            const Holds after = await(world_, plan_, step.after, end.earlier(Deadline::after(look_again_in)));
            if (after.truth == Truth::yes || end.passed() || !world_.pause(Millis(1))) return after;
            const Ask question{plan_.to, {{"PING"}}};
            const std::vector<Answer> answers = world_.ask(std::span(&question, 1), Deadline::after(look_again_in));
            if (answers[0] || may_have_arrived(answers[0].error()))
                silent_since.reset();
            else if (!silent_since)
                silent_since = SteadyClock::now();
            new_master_died_ = silent_since && SteadyClock::now() - *silent_since > master_gone_after;
            if (new_master_died_) return after;
        }
    }

    Error died() const {
        return {ErrorCode::unreachable,
                fmt::format("{} failed right after it became the master", plan_.to),
                "the remaining steps need a master",
                "redisctl failover --accept-data-loss",
                {}};
    }

    // While a node loads what it copied it refuses what it is told. Behind the switch it is waited for, unless somebody
    // else has told it so by then: the Sentinels, an operator.
    Result<void> do_it(const Step& step) {
        const Deadline loaded = Deadline::after(loads_within);
        for (;;) {
            Result<void> performed = perform(world_, step.action, report_.readings);
            const bool loading = !performed && performed.error().reason == reasons::loading;
            if (!loading || !report_.committed || loaded.passed() || !world_.pause(Millis(100))) return performed;
            if (!step.after.empty() && known(step.after).truth == Truth::yes) return {};
        }
    }

    Result<void> attempt(const Step& step) {
        if (const Holds holds = known(step.before); holds.truth != Truth::yes) {
            Error error = not_so(step, holds, "before");
            error.reason.clear();  // nothing was done
            return fail(std::move(error));
        }
        if (is_changing(step.action)) {
            if (!report_.committed) TRY(world_.check_lock());
            if (const Result<void> intended = journal_.intend(step.id); !intended && !report_.committed)
                return fail(intended.error());
            begun_.insert(step.id);
            report_.changed = true;
        }
        const interrupt::Patience patience(stops_at_signal(step) ? 1 : 3);
        if (step.opens_window && !report_.readings.window_opened) report_.readings.window_opened = SteadyClock::now();
        const bool had_offset = report_.readings.final_offset.has_value();
        Result<void> performed = do_it(step);
        // A resume cannot read it again: behind the switch the old master may have copied all anew.
        if (!had_offset && report_.readings.final_offset && report_.readings.fenced_at_reading)
            journal_.note({{"record", "reading"}, {"finalOffset", *report_.readings.final_offset}});
        if (!performed && performed.error().reason != uncertain) {
            refused_[step.id] = performed.error().reason;
            return performed;
        }
        if (!performed && may_repeat(step) &&
            await(world_, plan_, step.after, Deadline::after(condition_answered_in)).truth == Truth::no) {
            // A second failure leaves what became of the first as open as it was.
            if (perform(world_, step.action, report_.readings)) performed = {};
        }
        const Holds after = wait_for(step);
        if (after.truth == Truth::yes && (performed || !step.after.empty())) return {};
        // A switch that is not seen done may still be: the word on its way, the servers at it.
        if (!performed && (after.truth != Truth::no || step.commits)) return performed;
        if (!performed) {
            Error error = performed.error();
            error.reason.clear();  // they answer again, and it was not done
            return fail(std::move(error));
        }
        return fail(not_so(step, after, "after"));
    }

    // The old master's pod is deleted, and its replicas were detached for that: what takes its name may be empty, and
    // if they were led back they would copy it.
    bool only_forward_is_safe() const {
        bool deleted = false, detached = false;
        for (const Step& step : plan_.steps) {
            if (!begun_.contains(step.id) || refused_.contains(step.id)) continue;
            deleted = deleted || std::holds_alternative<DeletePod>(step.action);
            detached = detached || std::ranges::any_of(step.after, [](const Condition& condition) {
                           const auto* follows = std::get_if<FollowsAddress>(&condition);
                           return follows != nullptr && follows->host == redis::parking_host &&
                                  follows->port == redis::parking_port;
                       });
        }
        return deleted && detached;
    }

    // A process that was restarted may be empty, and its replicas would copy that.
    bool restores_restarted_master(const Step& step) {
        for (const Condition& undone : step.undone)
            if (const auto* role = std::get_if<RoleIs>(&undone); role != nullptr && role->role == "master")
                for (const Condition& before : step.before)
                    if (const auto* process = std::get_if<SameProcess>(&before); process && process->node == role->node)
                        return all_hold(world_, plan_, {&before, 1}, Deadline::after(condition_answered_in)).truth ==
                               Truth::no;
        return false;
    }

    // Undoes what was begun, also by an earlier run, newest first.
    Report back(std::optional<Error> why) {
        if (why && only_forward_is_safe()) {
            why->hint = "when the pod is gone: redisctl resume";
            report_.errors.push_back(std::move(*why));
            report_.outcome = Outcome::incomplete;
            return std::move(report_);
        }
        if (why) report_.errors.push_back(std::move(*why));
        bool clean = true;
        for (size_t i = plan_.steps.size(); i-- > 0;) {
            const Step& step = plan_.steps[i];
            if (!begun_.contains(step.id) || step.undo.empty() || restores_restarted_master(step)) continue;
            clean = undo(step) && clean;
        }
        if (clean)
            if (Result<void> ended = end_abandoned_changes(); !ended) return unknown(std::move(ended).error());
        const Outcome unclean = undo_unanswered_ && !plan_.engine.empty() ? Outcome::unknown : Outcome::incomplete;
        report_.outcome = !clean ? unclean : report_.changed ? Outcome::rolled_back : Outcome::refused;
        return std::move(report_);
    }

    // A server that refused the step outright refuses its undo as well, and cannot tell that nothing has changed. Which
    // commands it knows is settled at its start, so that this holds for what a killed run began too.
    bool never_done(const Step& step, const Error& refusal) {
        const auto before = refused_.find(step.id);
        const bool outright =
            refusal.reason == reasons::unknown_command ||
            (refusal.reason == reasons::noperm && before != refused_.end() && before->second == refusal.reason);
        if (!outright) return false;
        const std::vector<Holds> all = examine(world_, plan_, step.undone, Deadline::after(Millis(1'000)));
        return std::none_of(all.begin(), all.end(), [](const Holds& holds) { return holds.truth == Truth::no; });
    }

    bool undo(const Step& step) {
        const interrupt::Patience patience(3);
        const TimePoint began = SteadyClock::now();
        const Deadline deadline = Deadline::after(Millis(std::max<int64_t>(step.patience_ms, 10'000)));
        (void)journal_.intend(step.id, true);
        Holds holds;
        Result<void> undone;
        // The undo is worth more than one try: a node that does not answer for a second would stay fenced for ever.
        do {
            for (const Action& action : step.undo) {
                Readings none;
                undone = perform(world_, action, none);
                if (!undone) break;
            }
            holds = all_hold(world_, plan_, step.undone, Deadline::after(Millis(1'000)));
            if (!undone && holds.truth == Truth::unknown && never_done(step, undone.error())) holds.truth = Truth::yes;
            if (holds.truth == Truth::yes) break;
        } while (!deadline.passed() && world_.pause(Millis(100)));
        std::optional<Error> error;
        if (holds.truth != Truth::yes) {
            error = undone ? not_so(step, holds, "after the undo of") : std::move(undone).error();
            error->message = fmt::format("it is unknown whether {} was undone: {}", step.id, error->message);
            error->hint = "redisctl abort";
            undo_unanswered_ = undo_unanswered_ || holds.truth == Truth::unknown;
            report_.errors.push_back(*error);
        }
        tell(step, error ? StepStatus::undo_failed : StepStatus::undone,
             std::chrono::duration_cast<Micros>(SteadyClock::now() - began), error);
        return !error;
    }

    Report unknown(Error why) {
        report_.errors.push_back(std::move(why));
        report_.outcome = Outcome::unknown;
        return std::move(report_);
    }

    InstanceClient& world_;
    Journal& journal_;
    Observer& observer_;
    const Plan& plan_;
    const Millis limit_;
    std::set<std::string> begun_;
    std::map<std::string, std::string> refused_;  // by step, with which word
    bool new_master_died_ = false, undo_unanswered_ = false;
    std::optional<Deadline> network_due_;
    Report report_;
};

}  // namespace

std::string_view status_name(StepStatus status) {
    switch (status) {
        case StepStatus::started:
            return "started";
        case StepStatus::done:
            return "done";
        case StepStatus::already:
            return "already";
        case StepStatus::failed:
            return "failed";
        case StepStatus::undone:
            return "undone";
        case StepStatus::undo_failed:
            return "undo-failed";
        case StepStatus::skipped:
            return "skipped";
    }
    return "skipped";
}

nlohmann::ordered_json step_record(const StepReport& step) {
    nlohmann::ordered_json record{
        {"record", "step"}, {"step", step.id}, {"status", status_name(step.status)}, {"tookUs", step.took.count()}};
    if (step.error) record["error"] = step.error->message;
    return record;
}

std::string_view outcome_name(Outcome outcome) {
    switch (outcome) {
        case Outcome::done:
            return "done";
        case Outcome::noop:
            return "noop";
        case Outcome::refused:
            return "refused";
        case Outcome::rolled_back:
            return "rolled-back";
        case Outcome::incomplete:
            return "incomplete";
        case Outcome::unknown:
            return "unknown";
    }
    return "unknown";
}

Report execute(InstanceClient& world, Journal& journal, Observer& observer, const Plan& plan,
               const std::set<std::string>& begun, Readings known) {
    return Run(world, journal, observer, plan).forward(begun, std::move(known));
}

Report undo(InstanceClient& world, Journal& journal, Observer& observer, const Plan& plan,
            const std::set<std::string>& begun) {
    return Run(world, journal, observer, plan).backward(begun);
}

}  // namespace redisctl::changes
