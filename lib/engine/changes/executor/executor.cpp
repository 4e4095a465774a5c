#include "changes/executor/executor.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "changes/executor/assumptions.h"
#include "changes/executor/attachment.h"
#include "changes/executor/checked_actions.h"
#include "changes/executor/clients/late_clients.h"
#include "changes/executor/clients/rerouting.h"
#include "changes/executor/conditions.h"
#include "changes/executor/data_safeguard.h"
#include "changes/executor/lasting_effect.h"
#include "changes/executor/promotion.h"
#include "changes/executor/shared_reading.h"
#include "changes/executor/sync/sync_steps.h"
#include "changes/plan/step_title.h"
#include "changes/plan/steps.h"
#include "redis/node_view.h"

#include <fmt/core.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <map>
#include <ranges>
#include <span>
#include <utility>

namespace redisctl::changes {

namespace {

constexpr Millis max_precondition_wait{5'000}, min_precondition_wait{200};
constexpr Millis condition_timeout{1'000};
constexpr Millis loading_timeout{30'000};  // without progress, or while other steps cannot wait
// A failover does its other steps first if a replica's sync takes longer than this.
constexpr Millis postpone_sync_after{3'000};
constexpr const char* postponed_reason = "POSTPONED";    // never reported
constexpr const char* left_reason = "LEFT_TO_OBSERVER";  // never reported
// A replica reconnects within a second, and a partial resync is immediate.
constexpr Millis watched_link_timeout{2'000};
constexpr Millis recheck_interval{500}, fast_recheck_interval{20};
// After the switch: the time that a container needs to restart.
constexpr Millis master_gone_after{4'000};
// How long to wait for a network that fails during a change.
constexpr Millis network_outage_timeout{15'000};

// How long the plan's steps allow writes to be refused or paused.
Millis write_outage_limit(const Plan& plan) {
    int64_t limit = 0;
    for (const Step& step : plan.steps) {
        if (const auto* over = std::get_if<HandOver>(&step.action)) limit = std::max(limit, over->timeout_ms);
        if (const auto* catch_up = std::get_if<CatchUp>(&step.action)) limit = std::max(limit, catch_up->timeout_ms);
        if (const auto* failover = std::get_if<SentinelFailover>(&step.action))
            limit = std::max(limit, failover->refuse.empty() ? failover->held_ms : 2 * failover->held_ms);
    }
    return Millis(limit);
}

Error unmet_condition_error(const Step& step, const Holds& holds, std::string_view when) {
    const ErrorCode code = holds.truth == Truth::no ? ErrorCode::conflict : ErrorCode::timeout;
    return Error{code, holds.found, fmt::format("the state {} {} does not match the plan", when, step_title(step.why)),
                 Hint("status"), holds.truth == Truth::no ? "" : reasons::uncertain};
}

Error stopped_during(const Step& step) {
    return {ErrorCode::interrupted, "stopped during " + step_title(step.why), {}, {}, {}};
}

bool needs_later_steps_undone(const Step& step) {
    return std::ranges::any_of(step.undo,
                               [](const Action& action) { return assumptions_of(action).later_steps_undone; });
}

class PlanExecution {
  public:
    PlanExecution(InstanceClient& client, Journal& journal, Observer& observer, const Plan& plan)
        : client_(client, plan, [this] { return !is_before_promotion_in_outage(); }),
          journal_(journal),
          observer_(observer),
          plan_(plan),
          outage_limit_(write_outage_limit(plan)) {}

    Report forward(const std::set<std::string>& begun, Readings known) {
        report_.readings = std::move(known);
        size_t first = 0;
        if (!begun.empty()) {
            begun_ = begun;
            is_resumed_ = true;
            client_.stop_sharing();
            report_.changed = true;
            if (actions_.detect_supersession()) return superseded();
            if (Result<void> read = committed_before(); !read) return unknown(std::move(read).error());
            if (report_.committed) first = index_after_commit();
            for (size_t i = 0; i < first; i++) notify(plan_.steps[i], StepStatus::already, Micros(0), {});
        }
        std::vector<const Step*> order;
        order.reserve(plan_.steps.size());
        for (const Step& step : std::span(plan_.steps).first(replacement_index(plan_))) order.push_back(&step);
        for (size_t i = first; i < order.size(); i++) {
            const Step& step = *order[i];
            // A node that was not attached will never be in sync, and a login could let it resync all the same.
            const bool needs_attachment =
                std::holds_alternative<Wait>(step.action) || std::holds_alternative<CopyReplicationLogin>(step.action);
            if (actions_.has_data_at_risk() && needs_attachment) continue;
            if (unneeded_.contains(step.id)) continue;
            std::optional<Error> stop = report_.committed ? std::nullopt : asked_to_stop(step);
            Result<void> done = stop ? fail(*stop) : run(step);
            if (!done && is_worth_repeating(step, done.error())) done = run(step);
            while (!done && wait_for_api_server(step, done.error())) done = run(step);
            if (actions_.is_superseded()) return superseded();
            if (!done && done.error().reason == postponed_reason) {
                postpone(std::span(order).subspan(i));
                i--;
                continue;
            }
            if (report_.committed) track_late_clients(client_, plan_, step, report_.readings.late);
            if (done) continue;
            client_.stop_sharing();
            if (done.error().reason == still_syncing_reason) {
                add_warning(std::move(done).error());
                continue;
            }
            if (!stop && interrupt::count() > 0 && stops_at_signal(step)) {
                stop = stopped_during(step);
                if (report_.committed) {
                    report_.errors.push_back(std::move(*stop).with_hint(Hint("resume")));
                    break;
                }
                done = fail(*stop);
            }
            if (new_master_died_) {
                detach_fenced_master();
                report_.errors.push_back(new_master_failed());
                break;
            }
            if (!stop && (!step.essential || drop_refused_pin(step))) {
                add_warning(std::move(done).error());
                continue;
            }
            if (step.commits && done.error().reason == reasons::uncertain) return unknown(std::move(done).error());
            if (!report_.committed) {
                if (Result<void> seen = observe_promotion(); !seen) return unknown(std::move(seen).error());
                if (!report_.committed) return roll_back(std::move(done).error(), stop ? nullptr : &step);
                i = index_after_commit() - 1;
                notify(plan_.steps[i], StepStatus::done, reported_time(plan_.steps[i]) + lap(), {});
                continue;
            }
            // One replica that fails to follow must not keep the others, or the clients, from the new master.
            report_.errors.push_back(std::move(done).error());
        }
        if (report_.committed && actions_.detect_supersession()) return superseded();
        report_.superseded = actions_.has_data_at_risk() && !report_.errors.empty();
        for (const std::string& sentinel : std::exchange(report_.readings.unsaved_sentinels, {}))
            report_.warnings.push_back(
                {ErrorCode::server,
                 fmt::format("Sentinel {} could not save its configuration file, so the change will be lost on restart",
                             sentinel),
                 "",
                 "make the file and its directory writable, then: " +
                     Hint("cli", "--node", sentinel, "--", "SENTINEL", "FLUSHCONFIG"),
                 not_saved_reason});
        report_.outcome = !report_.errors.empty() ? Outcome::incomplete
                          : report_.changed       ? Outcome::done
                                                  : Outcome::noop;
        return std::move(report_);
    }

    Report replace_pod(Report earlier) {
        report_ = std::move(earlier);
        client_.stop_sharing();
        for (const Step& step : std::span(plan_.steps).subspan(replacement_index(plan_))) {
            // After a point of no return, nobody is asked.
            const std::optional<Error> stop =
                report_.committed && interrupt::count() == 0 ? std::nullopt : asked_to_stop(step);
            Result<void> done = stop ? fail(*stop) : run(step);
            if (done) continue;
            add_warning(std::move(done).error().with_hint(Hint("status")));
            break;
        }
        if (report_.changed && report_.outcome == Outcome::noop) report_.outcome = Outcome::done;
        return std::move(report_);
    }

    Report backward(const std::set<std::string>& begun, Readings known) {
        report_.readings = std::move(known);
        client_.stop_sharing();
        begun_ = begun;
        report_.changed = !begun.empty();
        if (report_.changed && actions_.detect_supersession()) return superseded();
        if (Result<void> seen = observe_promotion(); !seen) return unknown(std::move(seen).error());
        if (Result<void> read = committed_before(); !read) return unknown(std::move(read).error());
        if (report_.committed) {
            report_.outcome = Outcome::refused;
            report_.errors.push_back(too_late());
            return std::move(report_);
        }
        if (only_forward_is_safe() && !old_pod_is_intact()) {
            report_.outcome = Outcome::refused;
            report_.errors.push_back(old_pod_deleted());
            return std::move(report_);
        }
        const Step* irreversible = last_step_if_none_has_undo();
        if (irreversible != nullptr) unanswered_.insert(irreversible->id);
        Report report = roll_back(std::nullopt, irreversible);
        // The run was killed before its first change, so the state to restore is already in place.
        if (report.outcome == Outcome::refused) report.outcome = Outcome::rolled_back;
        return report;
    }

  private:
    bool is_before_promotion_in_outage() const {
        const Readings& readings = report_.readings;
        return readings.window_opened && !readings.promoted && !report_.committed;
    }

    // While writes are refused, a silent node is awaited only until the outage limit. Then the change is undone.
    Deadline poll_deadline() const {
        const Deadline longest = Deadline::after(max_precondition_wait);
        const std::optional<TimePoint>& opened = report_.readings.window_opened;
        if (!opened || report_.committed) return longest;
        return longest.earlier(Deadline(std::max(*opened + outage_limit_, SteadyClock::now() + min_precondition_wait)));
    }

    size_t index_after_commit() const {
        const Step* commit = commit_step(plan_);
        return commit == nullptr ? 0 : static_cast<size_t>(commit - plan_.steps.data()) + 1;
    }

    // With nothing to undo, `abort` succeeds only if the last step had no effect. For a switch, the promotion decides.
    const Step* last_step_if_none_has_undo() const {
        if (plan_.is_switch()) return nullptr;
        const Step* last = nullptr;
        for (const Step& step : plan_.steps) {
            if (!begun_.contains(step.id)) continue;
            if (!step.undo.empty()) return nullptr;
            last = &step;
        }
        return last;
    }

    Error too_late() const {
        Error error{ErrorCode::refused, {}, {}, Hint("resume"), {}};
        if (plan_.to.empty()) {
            error.message =
                fmt::format("{} is already done, so the change cannot be undone", step_title(commit_step(plan_)->why));
        } else {
            error.message = fmt::format("{} is already the master, so the change cannot be undone", plan_.to);
            if (!plan_.from.empty()) error.hint += "\n" + Hint("failover", "--promote", plan_.from);
        }
        return error;
    }

    // Asks the servers, not the journal, whether the killed run passed the point of no return.
    Result<void> committed_before() {
        for (const Step& step : plan_.steps) {
            if (!step.commits) continue;
            const Holds holds = evaluate(step.already);
            if (holds.truth == Truth::unknown) return fail(unmet_condition_error(step, holds, "before"));
            report_.committed = holds.truth == Truth::yes;
        }
        return {};
    }

    // True if the step's only request was refused, as with NOGOODSLAVE. An action that began and gave up has no reason.
    bool was_rejected(const Step& step) const {
        const auto refusal = refused_.find(step.id);
        return !is_resumed_ && refusal != refused_.end() && !refusal->second.empty();
    }

    // A pin only shortens the downtime, so the failover goes on if a Role or an admission policy forbids it.
    bool drop_refused_pin(const Step& step) {
        const std::string unpin = unpin_step_of(step);
        if (unpin.empty() || !refused_.contains(step.id)) return false;
        // The interrupted run may have set it.
        if (is_resumed_ && evaluate(step.undone).truth != Truth::yes) return false;
        begun_.erase(step.id);
        unneeded_.insert(unpin);
        return true;
    }

    // Runs before any undo. A promotion that succeeded after all commits the switch.
    Result<void> observe_promotion() {
        const Step* commit = commit_step(plan_);
        if (commit == nullptr || !begun_.contains(commit->id)) return {};
        if (plan_.mode == Mode::emergency && was_rejected(*commit)) return {};
        const auto forget_offset = [this] {
            report_.readings.final_offset.reset();
            (void)journal_.keep({{"record", "reading"}});
        };
        TRY_ASSIGN(report_.committed, was_promoted(client_, plan_, forget_offset));
        return {};
    }

    // After the promotion, a change that got no answer is sent once more as soon as the new master is reachable.
    bool is_worth_repeating(const Step& step, const Error& error) {
        if (!report_.committed || new_master_died_ || !plan_.is_switch() || !is_changing(step.action)) return false;
        if (actions_.is_superseded()) return false;
        // An operator may have set the same label first; the second run then finds the step already done.
        if (error.reason == reasons::patch_test) return true;
        if (error.code != ErrorCode::timeout) return false;
        if (!network_deadline_) network_deadline_ = Deadline::after(network_outage_timeout);
        while (!network_deadline_->passed()) {
            const Answer answer = client_.ask_one({plan_.to, {{"PING"}}}, recheck_interval);
            if (answer) return true;
            if (is_node_unreachable(answer.error()) || !client_.pause(Millis(100))) break;
        }
        return false;
    }

    // After the promotion, clients depend on the routes. These steps are idempotent, and are repeated while the API
    // server fails.
    bool wait_for_api_server(const Step& step, const Error& error) {
        const bool routes = is_route_patch(step.action);
        const bool is_transient =
            error.code == ErrorCode::timeout || error.code == ErrorCode::unreachable || error.code == ErrorCode::server;
        const bool can_continue = report_.committed && !new_master_died_ && !actions_.is_superseded();
        if (!routes || !is_transient || !can_continue || plan_.to.empty()) return false;
        if (!network_deadline_) network_deadline_ = Deadline::after(network_outage_timeout);
        return !network_deadline_->passed() && client_.pause(recheck_interval);
    }

    // The last CONFIG REWRITE covers every node, so its warning replaces an earlier one.
    void add_warning(Error warning) {
        if (warning.reason == not_saved_reason)
            std::erase_if(report_.warnings, [](const Error& one) { return one.reason == not_saved_reason; });
        report_.warnings.push_back(std::move(warning));
    }

    // Each patch invalidates an abandoned one of the same object, or undoes it if it has arrived meanwhile.
    void repeat_undo_patches() {
        for (const Step& step : std::views::reverse(plan_.steps))
            for (const Action& action : step.undo)
                if (begun_.contains(step.id) && is_route_patch(action)) (void)actions_.perform_undo(action);
    }

    // An abandoned command must not run after the undo. Any answer from its node proves that it cannot.
    Result<void> end_abandoned_changes() {
        for (const Deadline end = Deadline::after(network_outage_timeout);;) {
            const std::vector<std::string> abandoned = client_.nodes_with_abandoned_changes();
            for (const std::string& node : abandoned) (void)client_.ask_one({node, {{"PING"}}}, recheck_interval);
            const auto is_node = [&](const std::string& name) { return plan_.addresses.contains(name); };
            if (!std::ranges::all_of(abandoned, is_node)) repeat_undo_patches();
            const std::vector<std::string> nodes = client_.nodes_with_abandoned_changes();
            if (nodes.empty()) return {};
            if (end.passed() || !client_.pause(Millis(100)))
                return fail(
                    Error{ErrorCode::timeout,
                          fmt::format("a command that timed out may still be executed on {}", fmt::join(nodes, ", ")),
                          "the connection that sent the command could not be closed on the server", Hint("abort"),
                          reasons::uncertain});
        }
    }

    // A signal ends a step that only waits, unless a new master has been promoted and the remaining steps route to it.
    bool stops_at_signal(const Step& step) const {
        const bool moves_master = !plan_.to.empty() && plan_.replica.empty();
        const bool only_waits =
            std::holds_alternative<Wait>(step.action) || std::holds_alternative<AwaitEndpoints>(step.action);
        if (only_waits && is_protection_step(step)) return true;
        return only_waits && !step.commits && !(report_.committed && moves_master);
    }

    std::optional<Error> asked_to_stop(const Step& step) {
        const TimePoint asked = SteadyClock::now();
        // No question may keep clients waiting.
        const bool clients_wait = report_.readings.window_opened || report_.readings.routes.rerouted;
        const bool may_continue = interrupt::count() == 0 && (clients_wait || observer_.may_continue(step));
        lap_started_ += SteadyClock::now() - asked;  // the time at a prompt belongs to no step
        if (may_continue) return std::nullopt;
        return Error{ErrorCode::interrupted, "stopped before " + step_title(step.why), {}, {}, {}};
    }

    void notify(const Step& step, StepStatus status, Micros took, std::optional<Error> error) {
        StepReport report{step.id, step.node, status, took, std::move(error)};
        observer_.on(step, report);
        if (status == StepStatus::started) return;
        journal_.note(step_record(report));
        const auto same = std::ranges::find(report_.steps, step.id, &StepReport::id);
        if (same == report_.steps.end())
            report_.steps.push_back(std::move(report));
        else
            *same = std::move(report);
    }

    // The time since the previous call. Steps are timed this way so that their times add up to that of the run.
    Micros lap() {
        const TimePoint now = SteadyClock::now();
        return std::chrono::duration_cast<Micros>(now - std::exchange(lap_started_, now));
    }

    // The time of an earlier, failed attempt.
    Micros reported_time(const Step& step) const {
        const auto report = std::ranges::find(report_.steps, step.id, &StepReport::id);
        return report == report_.steps.end() ? Micros(0) : report->took;
    }

    Result<void> run(const Step& step) {
        const auto took = [&] { return reported_time(step) + lap(); };
        if (has_left_links_ && needs_linked_replicas(plan_, step)) {
            notify(step, StepStatus::skipped, took(), {});
            return {};
        }
        if (!step.already.empty() && all_hold(client_, plan_, step.already, poll_deadline()).truth == Truth::yes) {
            report_.committed = report_.committed || step.commits;
            notify(step, StepStatus::already, took(), {});
            return {};
        }
        notify(step, StepStatus::started, Micros(0), {});
        Result<void> done = attempt(step);
        if (!done && done.error().reason == postponed_reason) return done;
        if (!done && done.error().reason == left_reason) {
            has_left_links_ = true;
            notify(step, StepStatus::skipped, took(), {});
            return {};
        }
        if (!done) {
            notify(step, StepStatus::failed, took(), reported_error(step, done.error()));
            return done;
        }
        if (step.commits) report_.committed = true;
        unanswered_.erase(step.id);
        notify(step, StepStatus::done, took(), {});
        return {};
    }

    // A wait that a signal has cut short has an unmet condition, but nothing is wrong.
    Error reported_error(const Step& step, const Error& error) const {
        const bool is_cut_short = stops_at_signal(step) || error.reason == still_syncing_reason;
        return interrupt::count() > 0 && is_cut_short ? stopped_during(step) : error;
    }

    // Retries while the result is unknown, so that a broken connection is reopened.
    Holds evaluate(const std::vector<Condition>& conditions) {
        const Deadline deadline = poll_deadline();
        for (;;) {
            Holds holds = all_hold(client_, plan_, conditions, deadline);
            if (holds.truth != Truth::unknown || deadline.passed() || !client_.pause(Millis(50))) return holds;
        }
    }

    // A lost command is repeated if the plan can only go forward: REPLICAOF is idempotent. FAILOVER and SENTINEL
    // FAILOVER are not, and have their own supervision.
    bool may_repeat(const Step& step) const {
        const bool once =
            std::holds_alternative<HandOver>(step.action) || std::holds_alternative<SentinelFailover>(step.action);
        return report_.committed || (step.commits && !once);
    }

    // The earlier step that changed settings, if all steps since then only wait for others to see them.
    const Step* settings_step_before(const Step& step) const {
        if (!std::holds_alternative<Wait>(step.action)) return nullptr;
        const auto waits = [](const Step& one) { return std::holds_alternative<Wait>(one.action); };
        const auto before = std::find_if_not(std::reverse_iterator(plan_.steps.begin() + (&step - plan_.steps.data())),
                                             plan_.steps.rend(), waits);
        if (before == plan_.steps.rend() || !begun_.contains(before->id) || before->commits) return nullptr;
        const bool settings = std::holds_alternative<Send>(before->action) && !before->after.empty() &&
                              std::ranges::all_of(before->after, [](const Condition& condition) {
                                  return std::holds_alternative<SettingIs>(condition);
                              });
        return settings ? &*before : nullptr;
    }

    // Waits for the step's postconditions, and reapplies settings that were reverted meanwhile: an operator may reset
    // replica-priority at each reconciliation. After one revert the settings are polled much faster, so that they are
    // almost always in place when a Sentinel reads them.
    Holds wait_for(const Step& step) {
        const Millis timeout(step.timeout_ms);
        const Step* settings_step = settings_step_before(step);
        Deadline end = Deadline::after(settings_step != nullptr && settings_reverted_ ? 2 * timeout : timeout);
        while (settings_step != nullptr && !end.passed()) {
            const Millis interval = settings_reverted_ ? fast_recheck_interval : recheck_interval;
            Holds after = await(client_, plan_, step.after, Deadline::after(std::min(interval, end.left())));
            if (after.truth == Truth::yes || !client_.pause(Millis(1))) return after;
            if (evaluate(settings_step->after).truth != Truth::no || !actions_.perform(settings_step->action)) continue;
            if (!std::exchange(settings_reverted_, true)) end = Deadline::after(2 * timeout);
        }
        if (settings_step == nullptr && report_.committed) return wait_after_switch(step, end);
        // With a deadline that has passed, await() still polls once, with its minimum timeout.
        return await(client_, plan_, step.after, end);
    }

    // Every postcondition after the switch needs the new master, so the wait ends if that fails too.
    Holds wait_after_switch(const Step& step, Deadline end) {
        if (plan_.to.empty()) return await(client_, plan_, step.after, end);
        for (std::optional<TimePoint> silent_since;;) {
            const Holds after = await(client_, plan_, step.after, end.earlier(Deadline::after(recheck_interval)));
            if (after.truth == Truth::yes || end.passed() || !client_.pause(Millis(1))) return after;
            if (has_lost_master(silent_since)) return after;
        }
    }

    // The IP of a deleted pod drops packets, and most timeouts of a connection attempt have no reason.
    bool is_pod_address_silent(const Error& error) const {
        return !plan_.ns.empty() && error.code == ErrorCode::timeout && error.reason.empty() && !error.in_tunnel;
    }

    bool has_lost_master(std::optional<TimePoint>& silent_since) {
        if (plan_.to.empty() || !report_.committed) return false;
        if (actions_.detect_supersession()) return true;
        const Answer answer = client_.ask_one({plan_.to, {{"PING"}}}, recheck_interval);
        if (answer || (!is_node_unreachable(answer.error()) && !is_pod_address_silent(answer.error())))
            silent_since.reset();
        else if (!silent_since)
            silent_since = SteadyClock::now();
        new_master_died_ = silent_since && SteadyClock::now() - *silent_since > master_gone_after;
        return new_master_died_;
    }

    // The observer's timeout covers all waits of the run together.
    Deadline sync_deadline() {
        const std::optional<Millis> timeout = observer_.sync_timeout();
        if (timeout && !sync_deadline_) sync_deadline_ = Deadline::after(*timeout);
        return sync_deadline_.value_or(Deadline::never());
    }

    // This is safe, because after the promotion those steps would also run if the postponed ones had failed.
    void postpone(std::span<const Step*> remaining) {
        has_postponed_ = true;
        std::ranges::stable_partition(remaining, [this](const Step* step) { return !can_be_postponed(plan_, *step); });
    }

    // A guard that waits cannot react to the next fault. Its later polls attach the replicas.
    bool has_observer_waited_enough(TimePoint began) const {
        return observer_.watches_links() && SteadyClock::now() - began > watched_link_timeout;
    }

    static Result<void> leave_to_observer() { return fail(Error{ErrorCode::conflict, "", "", "", left_reason}); }

    // Errors: POSTPONED, SYNC_RESTARTS.
    Result<void> watch_syncs(const Step& step, const std::vector<std::string>& nodes, TimePoint began,
                             SyncWatch& watch) {
        client_.stop_sharing();
        sample_syncs(client_, nodes, plan_.to, watch);
        if (std::optional<Error> failure = watch.failure()) return fail(std::move(*failure));
        if (!watch.is_syncing()) return {};
        observer_.progress(watch.describe());
        const bool is_slow = SteadyClock::now() - began > postpone_sync_after;
        if (!is_slow || has_postponed_ || !can_be_postponed(plan_, step)) return {};
        return fail(Error{ErrorCode::conflict, watch.describe(), "", "", postponed_reason});
    }

    // The step's timeout counts from the last progress of a sync.
    Result<void> await_links(const Step& step) {
        const interrupt::Patience signals_to_stop(3);  // after a signal, the nodes are read once more
        const std::vector<std::string> replicas = awaited_replicas(plan_, step);
        const TimePoint began = SteadyClock::now();
        SyncWatch watch(Millis(step.timeout_ms), sync_deadline());
        // A switch goes on after a signal, but does not wait out a replica that cannot link.
        constexpr Millis wait_after_signal{5'000};
        Deadline give_up_at = Deadline::never();
        for (std::optional<TimePoint> silent_since;;) {
            const Holds linked = await(client_, plan_, step.after, Deadline::after(recheck_interval));
            if (linked.truth == Truth::yes) return {};
            const Error unmet = unmet_condition_error(step, linked, "after");
            if (!client_.pause(Millis(1)) || has_lost_master(silent_since)) return fail(unmet);
            if (has_observer_waited_enough(began)) return leave_to_observer();
            TRY(watch_syncs(step, replicas, began, watch));
            if (awaits_second_master(client_, plan_, replicas)) return fail(unmet);

            if (interrupt::count() > 0) give_up_at = give_up_at.earlier(Deadline::after(wait_after_signal));
            const bool has_expired = watch.has_expired() || give_up_at.passed();
            if (!has_expired && interrupt::count() == 0) {
                if (watch.is_syncing() && SteadyClock::now() - began > postpone_sync_after)
                    (void)client_.pause(recheck_interval);
                continue;
            }
            if (std::optional<Error> running = find_running_syncs(client_, plan_, replicas, watch))
                return fail(std::move(*running));
            if (has_expired || stops_at_signal(step) || watch.is_syncing()) return fail(unmet);
        }
    }

    // A guard does not wait for a late kube-proxy either.
    Result<void> follow_service(const ServiceMove& move) {
        if (!observer_.watches_links()) return move_to_service(client_, plan_, move, Millis(slowest_proxy_ms));
        const Result<void> moved = move_to_service(client_, plan_, move, watched_link_timeout);
        return !moved && moved.error().reason == service_not_followed_reason ? leave_to_observer() : moved;
    }

    // The old master was not attached, because the new one can come back empty. As a replica, it can be promoted again.
    void detach_fenced_master() {
        const auto run_id = plan_.baseline.run_ids.find(plan_.from);
        if (plan_.mode != Mode::planned || run_id == plan_.baseline.run_ids.end()) return;
        const std::vector<Condition> fenced{SameProcess{plan_.from, run_id->second}, RoleIs{plan_.from, "master"},
                                            WritesRefused{plan_.from}};
        if (evaluate(fenced).truth != Truth::yes) return;
        (void)actions_.perform(send_to(plan_.from, {replicaof(redis::parking_host, redis::parking_port)}));
    }

    Error new_master_failed() const {
        if (!plan_.replica.empty())
            return {ErrorCode::unreachable, fmt::format("the master {} failed during the resync", plan_.to),
                    "the remaining steps need a master", Hint("failover", "--accept-data-loss", "--failed", plan_.to),
                    ""};
        return {ErrorCode::unreachable, fmt::format("{} failed right after it became the master", plan_.to),
                "the remaining steps need a master", Hint("failover", "--accept-data-loss", "--failed", plan_.to), ""};
    }

    // A node refuses commands while it loads an RDB. After the switch the action is retried, unless the Sentinels or an
    // operator have established its postconditions by then.
    Result<void> perform_when_loaded(const Step& step) {
        Result<void> performed = actions_.perform(step.action);
        const auto is_loading = [&] { return !performed && performed.error().reason == reasons::loading; };
        if (!is_loading() || !report_.committed) return performed;

        const TimePoint began = SteadyClock::now();
        const Deadline fixed_end = Deadline::after(loading_timeout);
        const bool may_take_long = can_be_postponed(plan_, step) || !precedes_redirection(plan_, step);
        SyncWatch watch(loading_timeout, may_take_long ? sync_deadline() : fixed_end);
        std::optional<TimePoint> silent_since;
        while (is_loading() && !watch.has_expired() && client_.pause(Millis(100))) {
            if (has_lost_master(silent_since)) break;
            if (points_replicas_at_master(step) && has_observer_waited_enough(began)) return leave_to_observer();
            TRY(watch_syncs(step, recipients_of(step), began, watch));
            if (!step.after.empty() && evaluate(step.after).truth == Truth::yes) return {};
            performed = actions_.perform(step.action);
            if (SteadyClock::now() - began < postpone_sync_after || !is_loading()) continue;
            if (interrupt::count() > 0 || !client_.pause(recheck_interval)) break;
        }
        return performed;
    }

    Result<void> attempt(const Step& step) {
        if (const Holds holds = evaluate(step.before); holds.truth != Truth::yes)
            return fail(unmet_condition_error(step, holds, "before").with_reason(""));  // nothing was done
        if (is_changing(step.action)) {
            if (!report_.committed) TRY(client_.check_lock());
            if (const Result<void> intended = journal_.intend(step.id); !intended && !report_.committed)
                return fail(intended.error());
            begun_.insert(step.id);
            report_.changed = true;
        }
        const interrupt::Patience signals_to_stop(stops_at_signal(step) ? 1 : 3);
        if (step.reroutes) note_rerouting(client_, plan_.to, report_.readings.routes);
        if (step.opens_window && !report_.readings.window_opened) {
            actions_.detect_supersession();  // here, so that it does not count as a part of the outage
            poll_refusals(client_, report_.readings.routes);
            report_.readings.window_opened = SteadyClock::now();
        }
        const bool had_offset = report_.readings.final_offset.has_value();
        if (const std::optional<ServiceMove> move = service_move_of(step)) return follow_service(*move);
        // Before a point of no return, a wait that ends early must lead to the undo.
        const bool is_final = report_.committed || (commit_step(plan_) == nullptr && plan_.new_nodes.empty());
        if (is_final && !awaited_replicas(plan_, step).empty()) return await_links(step);
        const auto* route = std::get_if<AwaitEndpoints>(&step.action);
        std::optional<TimePoint> silent_since;
        Result<void> performed = route != nullptr ? await_route(client_, *route, report_.readings,
                                                                [&] { return has_lost_master(silent_since); })
                                                  : perform_when_loaded(step);
        if (performed && std::holds_alternative<SaveDivergentWrites>(step.action) && !report_.readings.saved.empty())
            journal_.note_saved(report_.readings.saved.back());
        if (performed && step.commits && is_changing(step.action) && plan_.is_switch()) {
            report_.readings.promoted = true;
            journal_.note({{"record", "promoted"}});
        }
        // `resume` cannot read the offset again: after the switch the old master may have done a full resync.
        if (!had_offset && report_.readings.final_offset && report_.readings.fenced_at_reading)
            journal_.note({{"record", "reading"}, {"finalOffset", *report_.readings.final_offset}});
        if (!performed) client_.stop_sharing();
        if (!performed && performed.error().reason == left_reason) return performed;
        if (!performed && performed.error().reason != reasons::uncertain) {
            refused_[step.id] = performed.error().reason;
            return performed;
        }
        if (!performed) unanswered_.insert(step.id);
        if (!performed && may_repeat(step) &&
            await(client_, plan_, step.after, Deadline::after(condition_timeout)).truth == Truth::no) {
            // If the retry fails too, the outcome of the first attempt stays unknown.
            if (actions_.perform(step.action)) performed = {};
        }
        const Holds after = wait_for(step);
        if (after.truth == Truth::yes && (performed || !step.after.empty())) return {};
        // A switch that is not visible yet may still happen: its command may be in flight or in progress.
        if (!performed && (after.truth != Truth::no || step.commits)) return performed;
        // The nodes answer again, and the action had no effect.
        if (!performed) return fail(std::move(performed).error().with_reason(""));
        return fail(unmet_condition_error(step, after, "after"));
    }

    // The old master's pod is deleted and its replicas are detached. Its replacement may be empty, so reattaching them
    // would erase their data.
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

    bool has_target_restarted() {
        const auto run_id = plan_.baseline.run_ids.find(plan_.to);
        if (run_id == plan_.baseline.run_ids.end()) return false;
        return evaluate({SameProcess{plan_.to, run_id->second}}).truth == Truth::no;
    }

    // True if the pod that the plan deletes still exists and is not terminating. An unreadable pod may be gone.
    bool old_pod_is_intact() {
        return std::ranges::all_of(plan_.steps, [&](const Step& step) {
            const auto* deletion = std::get_if<DeletePod>(&step.action);
            if (deletion == nullptr) return true;
            const Result<kube::Pod> pod = client_.pod(deletion->pod);
            return pod && pod->meta.uid == deletion->uid && !pod->meta.terminating;
        });
    }

    Error old_pod_deleted() const {
        return {ErrorCode::refused,
                fmt::format("the deletion of pod {} has begun, so the change cannot be undone", plan_.from),
                "the pod that replaces it may be empty, and reattaching the replicas would erase their data",
                Hint("resume"), ""};
    }

    // A restarted master may be empty, and its replicas would sync from it.
    bool restores_restarted_master(const Step& step) {
        for (const Condition& undone : step.undone)
            if (const auto* role = std::get_if<RoleIs>(&undone); role != nullptr && role->role == "master")
                for (const Condition& before : step.before)
                    if (const auto* process = std::get_if<SameProcess>(&before); process && process->node == role->node)
                        return all_hold(client_, plan_, {&before, 1}, Deadline::after(condition_timeout)).truth ==
                               Truth::no;
        return false;
    }

    // Undoes the steps that this or an earlier run began, newest first. `failed`: the step that ended the run, if any.
    Report roll_back(std::optional<Error> why, const Step* failed) {
        if (report_.changed && actions_.detect_supersession()) return superseded();
        if (why) report_.errors.push_back(*why);
        if (why && only_forward_is_safe()) {
            report_.errors.back().hint =
                fmt::format("to promote a replica without waiting for the pod: {}\nwhen the pod is gone: {}",
                            Hint("failover", "--accept-data-loss", "--failed", plan_.from), Hint("resume"));
            report_.outcome = Outcome::incomplete;
            // With a restarted target, the failover can be neither resumed nor undone, and must not block `heal`.
            report_.superseded = has_target_restarted();
            if (report_.superseded) report_.errors.back().hint = Hint("heal");
            return std::move(report_);
        }
        bool clean = true;
        for (size_t i = plan_.steps.size(); i-- > 0;) {
            const Step& step = plan_.steps[i];
            if (!begun_.contains(step.id) || step.undo.empty() || restores_restarted_master(step)) continue;
            if (!clean && needs_later_steps_undone(step)) continue;
            clean = undo(step) && clean;
            if (actions_.is_superseded()) return superseded();
        }
        report_.superseded = !clean && !undo_unanswered_ && actions_.has_data_at_risk();
        if (clean)
            if (Result<void> ended = end_abandoned_changes(); !ended) return unknown(std::move(ended).error());
        const Outcome unclean = undo_unanswered_ && plan_.is_switch() ? Outcome::unknown : Outcome::incomplete;
        report_.outcome = !clean ? unclean : report_.changed ? Outcome::rolled_back : Outcome::refused;
        if (clean) report_lasting_effects(failed);
        return std::move(report_);
    }

    // A step that has succeeded and has no undo is only a warning, because no later `abort` could remove its effect.
    void report_lasting_effects(const Step* failed) {
        for (const Step& step : plan_.steps) {
            if (!begun_.contains(step.id)) continue;
            // The run goes on after an unessential step that got no answer.
            if (&step == failed || unanswered_.contains(step.id))
                report_lasting_effect(step);
            else if (!step.commits && has_outlasted_rollback(client_, plan_, step))
                report_.warnings.push_back(not_undone(step, Hint("status")));
        }
    }

    static Error not_undone(const Step& step, const Hint& hint) {
        return {ErrorCode::conflict, step_title(step.why) + " has taken effect", "it cannot be undone", hint,
                "NOT_UNDONE"};
    }

    void report_lasting_effect(const Step& step) {
        const Truth effect = has_lasting_effect(client_, plan_, step, unanswered_.contains(step.id));
        if (effect == Truth::yes) {
            if (report_.outcome != Outcome::unknown) report_.outcome = Outcome::incomplete;
            report_.errors.push_back(not_undone(step, Hint("resume")));
        } else if (effect == Truth::unknown) {
            report_.outcome = Outcome::unknown;
            report_.errors.push_back(uncertain_error(fmt::format("the outcome of {} is unknown", step_title(step.why)),
                                                     "its request was not confirmed, and cannot be taken back"));
        }
    }

    // A server that rejected the command also rejects its undo, and cannot confirm that nothing changed. Its command
    // set is fixed at startup, so this also holds for the steps of a killed run.
    bool never_done(const Step& step, const Error& refusal) {
        const auto before = refused_.find(step.id);
        const bool outright =
            refusal.reason == reasons::unknown_command ||
            (refusal.reason == reasons::noperm && before != refused_.end() && before->second == refusal.reason);
        if (!outright) return false;
        return all_hold(client_, plan_, step.undone, Deadline::after(condition_timeout)).truth != Truth::no;
    }

    bool undo(const Step& step) {
        const interrupt::Patience signals_to_stop(3);
        const TimePoint began = SteadyClock::now();
        const Deadline deadline = Deadline::after(Millis(std::max<int64_t>(step.timeout_ms, 10'000)));
        (void)journal_.intend(step.id, true);
        Holds holds;
        Result<void> undone;
        bool is_withheld = false;
        // Retry, or a node that is silent for one second would stay fenced forever.
        do {
            for (const Action& action : step.undo) {
                undone = actions_.perform_undo(action);
                if (!undone) break;
            }
            if (actions_.is_superseded()) return false;
            holds = all_hold(client_, plan_, step.undone, Deadline::after(condition_timeout));
            if (!undone && holds.truth == Truth::unknown && never_done(step, undone.error())) holds.truth = Truth::yes;
            is_withheld = !undone && undone.error().reason == data_at_risk_reason;
            if (holds.truth == Truth::yes || is_withheld) break;
        } while (!deadline.passed() && client_.pause(Millis(100)));
        std::optional<Error> error;
        if (holds.truth != Truth::yes) {
            error = undone ? unmet_condition_error(step, holds, "after undoing") : std::move(undone).error();
            if (!is_withheld) {
                error->message = fmt::format("it is unknown whether {} was undone: {}", step.id, error->message);
                error->hint = Hint("abort");
            }
            undo_unanswered_ = undo_unanswered_ || holds.truth == Truth::unknown;
            report_.errors.push_back(*error);
        }
        notify(step, error ? StepStatus::undo_failed : StepStatus::undone,
               std::chrono::duration_cast<Micros>(SteadyClock::now() - began), error);
        return !error;
    }

    Report superseded() {
        const interrupt::Patience signals_to_stop(3);
        actions_.end_superseded(begun_);
        return std::move(report_);
    }

    Report unknown(Error why) {
        if (actions_.detect_supersession()) return superseded();
        report_.errors.push_back(std::move(why));
        report_.outcome = Outcome::unknown;
        return std::move(report_);
    }

    SharedReadingClient client_;
    Journal& journal_;
    Observer& observer_;
    const Plan& plan_;
    const Millis outage_limit_;
    std::set<std::string> begun_;
    std::map<std::string, std::string> refused_;  // step id → reason of the refusal
    std::set<std::string> unanswered_;            // failed steps whose request may have arrived
    std::set<std::string> unneeded_;              // see drop_refused_pin
    bool is_resumed_ = false;
    bool new_master_died_ = false, undo_unanswered_ = false, settings_reverted_ = false;
    bool has_postponed_ = false;
    // The wait for the replicas' links was cut short, because the observer checks them itself.
    bool has_left_links_ = false;
    std::optional<Deadline> network_deadline_, sync_deadline_;
    Report report_;
    CheckedActions actions_{client_, plan_, report_};
    TimePoint lap_started_ = SteadyClock::now();
};

}  // namespace

std::string_view status_name(StepStatus status) {
    constexpr std::array names{"started", "done", "already", "failed", "undone", "undo-failed", "skipped"};
    return names.at(static_cast<size_t>(status));
}

nlohmann::ordered_json step_record(const StepReport& step) {
    nlohmann::ordered_json record{
        {"record", "step"}, {"step", step.id}, {"status", status_name(step.status)}, {"tookUs", step.took.count()}};
    if (step.error) record["error"] = step.error->message;
    return record;
}

std::string_view outcome_name(Outcome outcome) {
    constexpr std::array names{"done", "noop", "refused", "rolled-back", "incomplete", "unknown"};
    return names.at(static_cast<size_t>(outcome));
}

Report execute(InstanceClient& client, Journal& journal, Observer& observer, const Plan& plan,
               const std::set<std::string>& begun, Readings known) {
    return PlanExecution(client, journal, observer, plan).forward(begun, std::move(known));
}

void execute_replacement(InstanceClient& client, Journal& journal, Observer& observer, const Plan& plan,
                         Report& report) {
    const bool has_succeeded = report.outcome == Outcome::done || report.outcome == Outcome::noop;
    if (!has_succeeded || replacement_index(plan) == plan.steps.size()) return;
    report = PlanExecution(client, journal, observer, plan).replace_pod(std::move(report));
}

Report undo(InstanceClient& client, Journal& journal, Observer& observer, const Plan& plan,
            const std::set<std::string>& begun, Readings known) {
    return PlanExecution(client, journal, observer, plan).backward(begun, std::move(known));
}

}  // namespace redisctl::changes
