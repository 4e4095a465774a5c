#include "runner/plan_run.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "changes/executor/clients/clients.h"
#include "changes/executor/clients/disconnection.h"
#include "changes/executor/clients/rerouting.h"
#include "changes/executor/divergent_writes.h"
#include "changes/executor/shared_reading.h"
#include "changes/executor/supersession.h"
#include "changes/executor/sync/sync_steps.h"
#include "rules/emergency_findings.h"
#include "runner/client_impact.h"
#include "runner/failed_steps.h"
#include "runner/final_state.h"
#include "runner/other_choice.h"
#include "runner/proof.h"
#include "runner/returned_clients.h"
#include "runner/skipped_work.h"
#include "runner/step_questions.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <ranges>
#include <set>
#include <span>
#include <utility>

namespace redisctl::changes {

namespace {

// Passes the executor's steps on to the change's observer.
class StepReporter final : public Observer {
  public:
    StepReporter(ChangeObserver& observer, PlanQuestions questions, std::string operation,
                 std::optional<Millis> sync_timeout)
        : observer_(observer),
          questions_(std::move(questions)),
          operation_(std::move(operation)),
          sync_timeout_(sync_timeout) {}

    void on(const Step& step, const StepReport& report) override {
        const std::optional<Millis> longest = longest_wait(step);
        std::string what;
        if (report.status == StepStatus::started)
            what = longest ? fmt::format("{} (up to {} s): {}", step.id, (longest->count() + 999) / 1000, step.why)
                           : fmt::format("{}: {}", step.id, step.why);
        observer_.step(operation_, ++seq_, report, what);
        if (step.commits && report.status == StepStatus::done && after_commit) after_commit();
        if (report.status == StepStatus::failed && after_failure) after_failure(step);
        const bool closes_clients = step.id == "move-late-clients";
        if (closes_clients && report.status == StepStatus::started && before_closing) before_closing();
    }

    bool may_continue(const Step& step) override { return observer_.may_continue(questions_.before(step)).has_value(); }

    void progress(const std::string& text) override { observer_.progress(text); }

    // An observer that watches the instance must get back to that.
    std::optional<Millis> sync_timeout() const override {
        if (observer_.keeps_watching()) return sync_timeout_.value_or(Millis(30'000));
        return sync_timeout_;
    }
    bool watches_links() const override { return observer_.keeps_watching(); }

    std::function<void()> after_commit, before_closing;
    std::function<void(const Step&)> after_failure;

  private:
    ChangeObserver& observer_;
    PlanQuestions questions_;
    const std::string operation_;
    const std::optional<Millis> sync_timeout_;
    int seq_ = 0;
};

// The time is a measurement only if writes were seen blocked shortly before they were seen accepted.
void measure_outage(const Readings& readings, OperationResult& result) {
    constexpr Millis resolution{100};
    if (!readings.window_opened || !readings.first_write) return;
    const LateClientReadings& late = readings.late;
    if (late.is_unresolved) return;  // for some clients it has not ended
    const RouteReadings& routes = readings.routes;
    const TimePoint began = first_refusal(routes).value_or(*readings.window_opened);
    const TimePoint ended =
        std::max({*readings.first_write, routes.routed.value_or(began), late.last_refusal.value_or(began)});
    result.outage_ms = std::chrono::ceil<Millis>(ended - began).count();
    result.outage_is_bound =
        *readings.first_write - readings.last_blocked.value_or(*readings.window_opened) > resolution ||
        *readings.window_opened - began > resolution || late.uncertainty > resolution;
}

// Without a switch, the loss is the divergent writes of the demoted masters, read after they were fenced.
void count_discarded_writes(const Plan& plan, OperationResult& result) {
    std::vector<DivergentWrites> discarded = result.report.readings.saved;
    for (const DivergentWrites& planned : plan.unshared) {
        const auto saved = std::ranges::find(discarded, planned.node, &DivergentWrites::node);
        if (saved == discarded.end()) {
            discarded.push_back(planned);
        } else if (saved->bytes == 0 && saved->file.empty() && may_hold_writes(planned)) {
            // Pings would still count as bytes, so the node has lost what it had at planning.
            *saved = planned;
            saved->reason = "a resync replaced the data before the save";
        }
    }
    for (const DivergentWrites& one : discarded) {
        if (one.writes == 0) continue;
        result.lost_bytes =
            result.lost_bytes && one.bytes ? std::optional(*result.lost_bytes + *one.bytes) : std::nullopt;
        result.lost_reason += (result.lost_reason.empty() ? "" : "; ") + describe_saved_writes(one);
    }
}

Readings readings_of(const std::optional<Recorded>& resumed) {
    Readings known;
    if (!resumed) return known;
    known.final_offset = resumed->final_offset;
    known.fenced_at_reading = known.final_offset.has_value();
    known.promoted = resumed->promoted;
    return known;
}

// Only for the result. The data safeguard must not count these saves: the node may have accepted writes since.
void add_earlier_saves(const Recorded& resumed, std::vector<DivergentWrites>& saved) {
    for (const DivergentWrites& earlier : std::views::reverse(resumed.saved)) {
        const auto now = std::ranges::find(saved, earlier.node, &DivergentWrites::node);
        if (now == saved.end())
            saved.push_back(earlier);
        else if (now->file.empty() && !earlier.file.empty())
            *now = earlier;
    }
}

void measure(InstanceClient& client, const Plan& plan, const FinalState& state, OperationResult& result) {
    const Report& report = result.report;
    measure_outage(report.readings, result);
    const bool emergency = plan.mode == Mode::emergency;
    const bool planned_switch = plan.is_hand_over();
    if (planned_switch && !report.committed && report.outcome != Outcome::refused && !state.confirmed) {
        result.lost_reason = state.restarted
                                 ? fmt::format("{} was restarted", plan.from)
                                 : fmt::format("could not confirm that {} remained the only master", plan.from);
        return;
    }
    // The dead master's pod is gone, so its last offset cannot be read.
    if (report.committed && plan.from.empty() && emergency && plan.unshared.empty()) {
        result.lost_reason = plan.loss_reason;
        result.resyncs = resyncs_since(client, plan);
        return;
    }
    if (!report.committed || plan.from.empty()) {
        if (report.outcome != Outcome::unknown) result.lost_bytes = 0;
        // A repair of the routes alone has no point of no return.
        if (report.committed || report.outcome == Outcome::done) count_discarded_writes(plan, result);
        if (report.committed) result.resyncs = resyncs_since(client, plan);
        return;
    }
    result.proof = prove(client, plan, report.readings);
    result.resyncs = result.proof->resyncs;
    result.lost_bytes = result.proof->lost_bytes();
    if (!result.lost_bytes)
        result.lost_reason = !plan.loss_reason.empty() ? plan.loss_reason
                                                       : "the last offset of the old master is unknown, because it did "
                                                         "not reconnect to the new master with a partial resync";
    std::string losses = emergency ? result.lost_reason : "";
    for (const DivergentWrites& one : report.readings.saved)
        if (one.writes != 0) losses += (losses.empty() ? "" : "; ") + describe_saved_writes(one);
    if (!losses.empty()) result.lost_reason = losses;
    if (planned_switch && !state.confirmed && report.outcome != Outcome::refused && result.lost_bytes == 0) {
        result.lost_bytes.reset();
        result.lost_reason = state.two_masters
                                 ? "two masters are accepting writes"
                                 : fmt::format("could not confirm that all clients use {} as the master", plan.to);
    }
    if (emergency && result.proof->resyncs[plan.from] == Resync::none)
        result.report.warnings.push_back(Error{
            ErrorCode::refused, fmt::format("{} may come back as a second master", plan.from),
            plan.sentinels.empty()
                ? "there are no Sentinels to demote it: if it comes back as a master, both nodes will accept writes"
                : "the Sentinels will demote it after about 10 s, and any writes it accepts until then will be lost",
            plan.sentinels.empty() ? heal_with_all_nodes(plan) : Hint("status"), reasons::old_master_away});
}

std::vector<std::string> achieved_by(const Plan& plan, const Report& report) {
    std::vector<std::string> sentences;
    for (const Step& step : plan.steps)
        for (const StepReport& done : report.steps)
            if (done.id == step.id && done.status == StepStatus::done && !step.achieved.empty())
                sentences.push_back(step.achieved);
    return sentences;
}

// Every step succeeded, but the master is not the node that the user named.
void report_other_choice(const Plan& plan, OperationResult& result) {
    if (plan.wanted.empty() || plan.wanted == plan.to || result.report.outcome != Outcome::done) return;
    result.report.outcome = Outcome::incomplete;
    result.report.errors.push_back(
        Error{ErrorCode::conflict, fmt::format("the Sentinel promoted {}, not {}", plan.to, plan.wanted),
              "replica-priority was changed during the failover, so the Sentinel chose another replica",
              Hint("failover", "--promote", plan.wanted), "OTHER_MASTER"});
}

// The outage continues after the undo. The hint does nothing if the master has been replaced meanwhile.
Error master_not_replaced(const Plan& plan) {
    return {ErrorCode::refused, "this operation did not replace the failed master",
            plan.sentinels.empty() ? "" : "the Sentinels may still elect a master by themselves",
            plan.from.empty() ? Hint("status") : Hint("failover", rules::replace_master_arguments(plan.from)),
            "MASTER_NOT_REPLACED"};
}

// A repair promises replicas that are in sync, so it has not succeeded yet. But nothing is left to resume.
void report_running_sync(Report& report) {
    const auto running = std::ranges::find(report.warnings, still_syncing_reason, &Error::reason);
    if (running == report.warnings.end()) return;
    if (report.outcome != Outcome::done && report.outcome != Outcome::noop) return;
    report.outcome = Outcome::incomplete;
    report.errors.push_back(*running);
    report.warnings.erase(running);
}

// Whether `resume` could only wait again. A replica connects by itself after REPLICAOF, and `status` says why if it
// cannot. A Service that something else has reverted is a finding for `heal`.
bool has_nothing_to_resume(const Plan& plan, const Report& report, const FinalState& state) {
    if (!report.committed || report.outcome != Outcome::incomplete || !plan.new_nodes.empty()) return false;
    if (interrupt::count() > 0 || (plan.is_switch() && !state.confirmed && !state.misrouted)) return false;
    // The role of a node that did not answer is unknown, so `resume` must observe it again.
    if (std::ranges::count(report.errors, reasons::uncertain, &Error::reason) > 0) return false;
    size_t failed_waits = 0;
    for (const Step& step : std::span(plan.steps).first(replacement_index(plan))) {
        const auto reported = std::ranges::find(report.steps, step.id, &StepReport::id);
        if (reported == report.steps.end()) return false;
        if (reported->status != StepStatus::failed || !step.essential) continue;
        const bool awaits_route = state.misrouted && std::holds_alternative<AwaitEndpoints>(step.action);
        if (!awaits_route && awaited_replicas(plan, step).empty()) return false;
        failed_waits++;
    }
    // If every step has succeeded, the one error is that of the final state.
    const bool has_final_error = state.misrouted && failed_waits == 0;
    return failed_waits + (has_final_error ? 1 : 0) == report.errors.size();
}

// Only its journal has the settings that a migration must restore, so the operation stays open for `resume`. A file
// that could not be rewritten has a hint of its own.
void leave_failed_steps_to_resume(const Plan& plan, Report& report) {
    std::vector<Error> failures;
    for (Error& failure : take_needed_failures(plan, report)) {
        if (failure.reason == not_saved_reason) {
            report.warnings.push_back(std::move(failure));
            continue;
        }
        const bool has_remedy = !failure.hint.empty() && failure.hint != Hint("resume").text();
        failure.hint = has_remedy ? fmt::format("{}\nthen: {}", failure.hint, Hint("resume")) : Hint("resume").text();
        failures.push_back(std::move(failure));
    }
    report_as_incomplete(std::move(failures), report);
}

// The pause that was measured on the new master says nothing about these clients.
void report_unmoved_services(const Plan& plan, OperationResult& result) {
    if (plan.unmoved_services.empty() || !result.report.committed) return;
    result.outage_ms.reset();
    result.outage_is_bound = false;
    for (const std::string& service : plan.unmoved_services)
        result.report.warnings.push_back(
            {ErrorCode::conflict,
             fmt::format("Service {} still routes to {}, so writes through it fail with READONLY", service, plan.from),
             "", fmt::format("point its clients at {} now, or switch back", plan.to), "SERVICE_NOT_MOVED"});
}

bool deletes_pod(const Plan& plan) {
    return std::ranges::any_of(plan.steps,
                               [](const Step& step) { return std::holds_alternative<DeletePod>(step.action); });
}

std::vector<std::string> names_in(const InstanceState& state) {
    std::vector<std::string> names;
    for (const ProcessState* node : state.processes()) names.push_back(node->name);
    return names;
}

}  // namespace

StepsEnded run_plan_steps(const PlanRun& run, Plan& plan, OperationResult& result) {
    InstanceClient& client = run.client;
    const std::string& connection = run.connection;
    // A command that an earlier run has sent must not arrive in the middle of this one.
    if (run.resumed || run.abandoned)
        close_connections_named(client, names_in(run.state), run.abandoned ? run.abandoned->connection : connection);

    // The first signal stops at the next safe point. The second exits at once, and the journal records the step.
    const interrupt::Patience until_second_signal(2);
    const bool is_switch = plan.is_switch(), is_emergency = plan.mode == Mode::emergency;
    const std::string first_record_holder = is_emergency ? plan.to : plan.from;
    const std::set<std::string> begun = run.resumed ? run.resumed->intended : std::set<std::string>{};
    StepReporter reporter(run.observer, PlanQuestions(plan, begun), result.operation, run.sync_timeout);
    if (is_switch && !run.resumed) {
        store_switch_record(client, first_record_holder, plan, connection);
        // A record written on a replica is not replicated, so write it again after the promotion.
        if (is_emergency) reporter.after_commit = [&] { store_switch_record(client, plan.to, plan, connection); };
    }
    reporter.after_failure = run.after_failure;
    Report& report = result.report;
    Readings known = readings_of(run.resumed);
    const NodeState* old = run.state.node(plan.from);
    const auto* clients = old != nullptr && old->clients ? &*old->clients : nullptr;
    if (clients != nullptr) known.clients = sample_clients(*clients);
    known.disconnection = prepare_disconnection(client, plan, clients);
    ReturnedClients returned(client, plan.from, known.disconnection.needs);
    reporter.before_closing = [&] { returned.observe(); };
    const bool measures_clients = plan.is_hand_over() && !run.resumed;
    const std::optional<int64_t> refused_before = measures_clients ? count_refused_writes(client, plan) : std::nullopt;
    report = run.how == Continue::backward ? undo(client, run.journal, reporter, plan, begun, known)
                                           : execute_with_choice(client, run.journal, reporter, plan, begun, known);
    result.to = plan.to;
    if (run.resumed) add_earlier_saves(*run.resumed, report.readings.saved);
    if (report.superseded) {
        result.lost_reason = "the instance was changed outside this operation";
        for (const DivergentWrites& one : report.readings.saved)
            if (one.writes != 0) result.lost_reason += "; " + describe_saved_writes(one);
        // Otherwise heal needs the record.
        if (!report.successor.empty()) remove_switch_record(client, report.successor, connection);
        return {true, false};
    }
    // If every step is undone, nothing is left to do, whatever else has happened to the instance.
    const bool undone = report.outcome == Outcome::rolled_back;
    SharedReadingClient reader(client, plan, [&] { return report.outcome == Outcome::done; });
    const FinalState state = is_switch ? observe_final_state(reader, plan, report) : FinalState();
    measure(reader, plan, state, result);
    result.achieved = achieved_by(plan, report);
    if (is_switch && is_emergency && undone) report.warnings.push_back(master_not_replaced(plan));
    if (is_switch && !is_emergency && report.outcome == Outcome::done) {
        returned.observe();
        if (std::optional<std::string> sentence = returned.describe()) result.achieved.push_back(std::move(*sentence));
    }
    if (measures_clients && (report.readings.window_opened || report.readings.routes.rerouted)) {
        result.clients = {report.readings.disconnection.closed, std::nullopt, returned.kept_subscribers()};
        const std::optional<int64_t> refused = refused_before ? count_refused_writes(reader, plan) : std::nullopt;
        if (refused && refused >= refused_before) result.clients->refused_writes = *refused - *refused_before;
    }
    if (plan.kind() == PlanKind::emergency_switch && report.committed && !deletes_pod(plan))
        if (std::optional<Error> warning = hanging_clients_warning(run.state, plan.from))
            report.warnings.push_back(std::move(*warning));

    if (run.how != Continue::backward) execute_replacement(client, run.journal, reporter, plan, report);
    report_unmoved_services(plan, result);
    if (!plan.new_nodes.empty()) leave_failed_steps_to_resume(plan, report);

    // Only heal can choose between two masters, and resume would refuse.
    const bool has_only_final_error = report.errors.size() == 1;
    if (state.two_masters && (undone || has_only_final_error)) {
        report.superseded = true;
        if (!undone) return {true, false};
    }
    const bool abort_came_late = run.how == Continue::backward && report.committed;
    const bool is_established = has_nothing_to_resume(plan, report, state);
    const bool has_work_left =
        report.outcome == Outcome::unknown || (report.outcome == Outcome::incomplete && !is_established);
    if (!undone && (abort_came_late || has_work_left))
        return {false, interrupt::count() > 1 || !report.committed || state.urgent};
    // A refused abort leaves the operation open for `resume`.
    if (run.how == Continue::backward && report.outcome == Outcome::refused) return {false, false};

    const interrupt::Patience until_third_signal(3);
    const std::string& record_holder = report.committed ? plan.to : first_record_holder;
    if (is_switch) remove_switch_record(client, record_holder, connection);
    if (is_switch && is_emergency && record_holder != first_record_holder)
        remove_switch_record(client, first_record_holder, connection);
    if (run.abandoned && report.outcome == Outcome::done)
        (void)client.ask_one({plan.to, {{"DEL", switch_record_key}}}, Millis(1'000));
    report_other_choice(plan, result);
    if (is_switch) return {true, false};
    verify_kept_data(client, plan, result);
    // The Lease does not record the saves of a run on another machine.
    const bool has_whole_journal = !run.resumed || !run.resumed->path.empty();
    if (has_whole_journal) report_skipped_saves(plan, run.journal.path(), result);
    if (run.resumed) report_skipped_flush(client, plan, result);
    report_running_sync(report);
    return {true, false};
}

bool end_after_reset(const PlanRun& run, const Plan& plan, Error reset, OperationResult& result) {
    Report& report = result.report;
    const bool can_undo = plan.to.empty() && commit_step(plan) == nullptr;
    if (can_undo) {
        std::set<std::string> begun;
        for (const StepReport& step : report.steps)
            if (step.status == StepStatus::done) begun.insert(step.id);
        const interrupt::Patience until_second_signal(2);
        StepReporter reporter(run.observer, PlanQuestions(plan, begun), result.operation, run.sync_timeout);
        report = undo(run.client, run.journal, reporter, plan, begun);
        result.achieved.clear();
    } else if (!plan.to.empty()) {
        const Hint way_back(plan.new_nodes.empty() ? "return-home" : "migrate back");
        std::erase_if(report.errors, [](const Error& error) { return error.reason == "OTHER_MASTER"; });
        report.errors.push_back({ErrorCode::conflict, "clients are not directed to the master " + plan.to, "",
                                 "to restore writes: " + way_back, "OTHER_MASTER"});
    }
    if (report.outcome != Outcome::rolled_back) report.outcome = Outcome::incomplete;
    report.errors.insert(report.errors.begin(), std::move(reset));
    return !can_undo || report.outcome == Outcome::rolled_back;
}

}  // namespace redisctl::changes
