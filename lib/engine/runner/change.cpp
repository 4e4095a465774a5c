#include "runner/change.h"

#include "backup_store/backup_save.h"
#include "base/reasons.h"
#include "changes/executor/live_instance_client.h"
#include "changes/plan/lock_note.h"
#include "changes/plan/replaceable.h"
#include "changes/plan/same_system.h"
#include "changes/plan/step_title.h"
#include "changes/plan/steps.h"
#include "kube/own_user.h"
#include "observe/operations.h"
#include "rules/codes/named_checks.h"
#include "runner/change_event.h"
#include "runner/failed_steps.h"
#include "runner/field_ownership.h"
#include "runner/final_state.h"
#include "runner/gitops_watch.h"
#include "runner/home_drift.h"
#include "runner/instance_argument.h"
#include "runner/instance_lock.h"
#include "runner/new_findings.h"
#include "runner/plan_run.h"
#include "runner/recheck.h"
#include "runner/watchdog.h"
#include "session/identity.h"
#include "session/journal_directory.h"
#include "session/unsaved_writes.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <set>
#include <span>
#include <utility>

namespace redisctl::changes {

namespace {

OperationResult result_for(const std::string& operation, const Plan& plan) {
    OperationResult result;
    result.operation = operation;
    result.command = plan.command;
    result.instance = plan.instance;
    result.ns = plan.ns;
    result.mode = plan.mode;
    result.engine = plan.engine;
    result.from = plan.from;
    result.to = plan.to;
    result.replica = plan.replica;
    return result;
}

// If redisctl dies during a switch, the fence refuses writes for ever, and Sentinels that were not notified undo the
// switch.
bool needs_watchdog(const Plan& plan) {
    return plan.mode == Mode::planned && !plan.from.empty() && commit_step(plan) != nullptr;
}

// A migration's new master belongs to another system.
bool sets_master(const Plan& plan) {
    return !plan.to.empty() && plan.replica.empty() && plan.master.empty() && plan.new_nodes.empty();
}

// If redisctl was kept from reading any node, the failed checks are only consequences, and their hints would mislead.
Error with_read_error(Error refusal, const InstanceState& state) {
    if (!no_node_read(state)) return refusal;
    const auto may_be_up = [](const NodeState& node) { return !model::is_gone(*node.error()); };
    const auto node = std::ranges::find_if(state.nodes, may_be_up);
    if (node == state.nodes.end()) return refusal;
    refusal.cause = fmt::format("no node could be read: {}; {}", node->error()->message, refusal.cause);
    refusal.hint = node->error()->hint.empty() ? Hint("status").text() : node->error()->hint;
    return refusal;
}

// The executor's data safeguard sees only commands that change a role. These plans change logins, also when they are
// resumed or undone.
bool changes_logins(const Plan& plan) {
    return plan.command.starts_with("password ");
}

// On plain hosts, the Sentinel that the user named may be the one that has failed.
Hint check_of_all_sentinels(const Plan& plan) {
    Hint hint("sentinel check");
    if (!plan.ns.empty()) return hint;
    for (const std::string& sentinel : plan.sentinels) hint = hint.with("--sentinel", sentinel);
    return hint;
}

SystemId system_to_change(const Plan& plan, const InstanceState& state) {
    SystemId system = system_of(plan);
    system.master_name = system_of(state).master_name;
    return system;
}

// The steps that a resumed run considers. It skips those whose result is in place.
std::span<const Step> steps_left(const Plan& plan, const Recorded& resumed) {
    const auto commit = std::ranges::find_if(plan.steps, &Step::commits);
    if (!resumed.promoted || commit == plan.steps.end()) return plan.steps;
    return {commit + 1, plan.steps.end()};
}

// The journals that a change of `system` closes: those that its command has named, and the replaceable ones.
std::vector<Recorded> superseded_in(const Environment& environment, const SystemId& system,
                                    std::vector<Recorded> named) {
    for (Recorded& open : read_open_journals(environment)) {
        const bool is_named = std::ranges::count(named, open.operation, &Recorded::operation) > 0;
        if (!is_named && is_replaceable(open) && concerns(open, system)) named.push_back(std::move(open));
    }
    return named;
}

}  // namespace

// In the order in which they are acquired.
struct Change::Held {
    std::vector<Journal> superseded;
    std::optional<Watchdog> watchdog;
    std::optional<Journal> journal;
    std::unique_ptr<Lock> own_lock;
    Lock* lock = nullptr;
};

Change::Change(Context& context, std::string command, ChangeObserver& observer, TaskRun* parent)
    : context_(context), observer_(observer), parent_(parent), id_(new_operation()) {
    result_.command = std::move(command);
    name_connections();
}

void Change::resume(Recorded recorded, Continue how) {
    id_ = recorded.operation;
    result_ = result_for(id_, recorded.plan);
    resumed_ = std::move(recorded);
    how_ = how;
    name_connections();
}

std::string Change::outer_operation() const {
    if (parent_ != nullptr) return parent_->operation();
    return is_dry_run() ? "dry-run" : id_;
}

// Other changes wait for connections that are named after an operation. A caller that keeps watching has named its
// connections itself: the pods' stop hooks recognize a guard by that name.
void Change::name_connections() {
    if (!observer_.keeps_watching()) context_.begin_operation(outer_operation());
}

void Change::examined(const InstanceState& state) {
    state_ = state;
    before_ = state;
    result_.instance = state.name;
    result_.ns = state.ns;
}

Plan Change::empty_plan() const {
    Plan plan = plan_about(before_, command());
    plan.context = context_.kube_context();
    plan.master = before_.masters.agreed;
    for (const NodeState& node : before_.nodes) plan.others.push_back(node.name);
    return plan;
}

OperationResult Change::nothing_to_do() const {
    OperationResult result = result_;
    result.report.outcome = Outcome::noop;
    result.lost_bytes = 0;
    return result;
}

OperationResult Change::refuse(const Error& why) const {
    OperationResult result = nothing_to_do();
    result.report.outcome = Outcome::refused;
    result.report.errors.push_back(why);
    return result;
}

Result<Ended> Change::run(Plan plan, const Proposal& proposal, const std::vector<Task>& tasks) {
    if (!resumed_) {
        TRY(check_instance_argument(context_, state_, plan));
        plan.context = context_.kube_context();
        plan.identity = kubernetes_identity(context_, state_);
    }
    result_ = result_for(id_, plan);
    // The checks of a stored plan passed when it started.
    const bool is_stored = resumed_ && tasks.empty();
    if (is_stored && is_dry_run() && how_ == Continue::backward)
        plan.notes.insert(plan.notes.begin(), "abort runs none of these steps: it undoes those that have run");
    const GitOpsWatch gitops(context_, observer_, state_, plan, tasks);
    if (!is_stored) gitops.add_checks(plan, proposal.overrides);
    if (!is_stored || is_dry_run()) TRY(observer_.planned({plan, tasks, proposal.about, proposal.baseline}));
    if (!is_stored && std::ranges::any_of(plan.checks, refuses)) {
        const std::string& what = proposal.what.empty() ? command() : proposal.what;
        return refuse(with_read_error(refused_by(what, plan.checks), state_));
    }
    if (proposal.may_repair_links || changes_logins(plan))
        if (Result<void> safe = check_no_unsaved_writes(context_, state_, proposal.saved_replids); !safe) {
            // An open operation blocks heal.
            if (resumed_)
                safe.error().hint = fmt::format("close this operation: {}\nthen: {}", Hint("abort", id_, "--forget"),
                                                safe.error().hint);
            return refuse(safe.error());
        }
    if (is_dry_run() && sets_master(plan))
        record_home_drift(context_, before_, plan.to, has_protected_master(plan, {}));
    if (is_dry_run()) return Ended();
    // Writes may be blocked, so a closed stdout must not stop the resume.
    if (is_stored && how_ == Continue::forward) (void)observer_.resuming(plan, steps_left(plan, *resumed_));

    superseded_ = proposal.supersedes;
    if (!resumed_ && parent_ == nullptr)
        for (Recorded& replaced : observe::read_replaced_journals(context_, state_))
            if (std::ranges::count(superseded_, replaced.operation, &Recorded::operation) == 0)
                superseded_.push_back(std::move(replaced));
    Held held;
    Result<void> ready = confirm(plan, proposal);
    if (ready) ready = acquire(plan, proposal, !tasks.empty(), held);
    if (!ready && resumed_ && ready.error().reason == ended_meanwhile) {
        TRY_ASSIGN(const Recorded ended, read_journal(resumed_->path));
        return ended_by_another(ended, how_);
    }
    if (!ready) return refuse(ready.error());

    LiveInstanceClient client(context_.loop(), context_.fleet(), state_, context_.client());
    bool is_over = true;
    if (tasks.empty()) {
        client.save_by(
            [this](const fleet::Node& node, const std::string& directory, const std::string& passphrase_file) {
                return save_all_of(context_, state_, node, directory, passphrase_file);
            });
        client.hold(held.lock);
        const std::string connection = "redisctl:" + outer_operation();
        const StepsEnded ended = gitops.run_steps({client, observer_, state_, connection, *held.journal, resumed_, how_,
                                                   proposal.abandoned, proposal.sync_timeout},
                                                  plan, result_);
        is_over = ended.is_over;
        const bool has_stopped = !is_over && result_.report.outcome != Outcome::refused;
        if (has_stopped && is_sentinel_maintenance(plan))
            result_.report.warnings.push_back(
                {ErrorCode::conflict, fmt::format("operation {} is unfinished, but blocks no other change", id_), "",
                 "to see what is left to do: " + check_of_all_sentinels(plan), "UNFINISHED"});
        else if (has_stopped && resumed_)
            result_.report.warnings.push_back(
                {ErrorCode::conflict, fmt::format("operation {} is still unfinished, and blocks other changes", id_),
                 "", "if the cause cannot be fixed: " + Hint("abort", id_, "--forget"), "UNFINISHED"});
        if (held.watchdog && ended.needs_watchdog) {
            held.watchdog->take_over();
            context_.messages().note("the watchdog is continuing this change in the background: " + Hint("history"));
        }
    } else {
        const std::vector<Error> warnings = std::move(result_.report.warnings);
        TaskRun run(context_.loop(), *held.lock, held.journal ? &*held.journal : nullptr, observer_, id_);
        std::vector<Task> watched = tasks;
        gitops.protect(watched);
        result_.report = run.run_all(watched);
        result_.report.warnings.insert(result_.report.warnings.begin(), warnings.begin(), warnings.end());
        result_.lost_bytes = 0;
    }
    if (is_over && parent_ == nullptr && context_.client() != nullptr)
        for (Error& warning : give_up_helm_fields(*context_.client(), state_))
            result_.report.warnings.push_back(std::move(warning));
    // Answered during the final observation, so the Event waits for no further round trip.
    std::optional<kube::OwnUser> user;
    if (context_.in_kubernetes() && result_.report.changed)
        user.emplace(*context_.client(), Deadline::after(Millis(5'000)));
    check_findings(plan, proposal);
    const bool has_new_master = result_.report.committed || result_.report.outcome == Outcome::done;
    if (has_new_master) {
        const bool is_protected = has_protected_master(plan, result_.report);
        const std::string drift = sets_master(plan) ? record_home_drift(context_, before_, plan.to, is_protected) : "";
        // A larger change moves the master back, and a guard keeps it where it is.
        const bool is_last_word = parent_ == nullptr && !observer_.keeps_watching();
        if (const std::optional<Error> warning = restart_warning(plan); warning && parent_ == nullptr)
            result_.report.warnings.push_back(*warning);
        else if (is_last_word && !drift.empty() && plan.command != "evacuate")
            result_.achieved.push_back(drift);
    }
    report_failed_steps(plan);
    if (proposal.describe) proposal.describe(result_);
    if (!plan.is_switch() && parent_ == nullptr)
        observe_master_afterwards(client, before_, proposal.restarts_nodes, result_);
    const ChangeEvent event(context_, state_, result_, user ? user->name() : "");

    // Clear the plan on the lock before the journal ends. After a kill in between, resume finds the work done; in the
    // other order nobody could take the lock again.
    if (is_over && tasks.empty()) held.lock->note("");
    held.own_lock.reset();
    if (held.journal && held.journal->failure()) {
        result_.journal.clear();
        result_.report.warnings.push_back(*held.journal->failure());
    }
    if (!is_over || !held.journal) return result_;
    nlohmann::ordered_json document = result_document(result_);
    // "refused" only means that this attempt changed nothing. The changes of the earlier attempt remain, so the journal
    // must still list the operation as unfinished.
    if (resumed_ && result_.report.outcome == Outcome::refused && !tasks.empty())
        document["outcome"] = outcome_name(Outcome::incomplete);
    if (const Result<void> ended = held.journal->end(document); !ended)
        result_.report.warnings.push_back(ended.error());
    for (Journal& one : held.superseded) (void)one.end({{"outcome", "incomplete"}, {"clearedBy", id_}});
    if (parent_ == nullptr) prune_journals(context_.environment());
    return result_;
}

Result<void> Change::confirm(const Plan& plan, const Proposal& proposal) {
    if (proposal.refusal) return fail(*proposal.refusal);
    if (!resumed_ || plan.steps.empty()) {
        std::set<std::string> ignored;
        for (const Recorded& one : superseded_) ignored.insert(one.operation);
        if (parent_ != nullptr) ignored.insert(parent_->operation());
        TRY(none_unfinished(context_.environment(), system_to_change(plan, state_), ignored));
    }
    Consent consent = proposal.consent;
    // An emergency or a repair cannot be left undone, so it only warns.
    const bool is_optional = !resumed_ && (plan.is_hand_over() || plan.kind() == PlanKind::migration);
    if (is_optional && restart_warning(plan)) consent.warning += "Afterwards, a restart can lose writes. ";
    consent.ns = plan.ns;
    consent.master_name = state_.sentinel_master_name();
    return observer_.agree(plan.instance, consent);
}

// Open journals before taking the lock: the watchdog of a killed run may hold both, and reopen() waits for it.
Result<void> Change::acquire(const Plan& plan, const Proposal& proposal, bool has_tasks, Held& held) {
    const Environment& environment = context_.environment();
    std::set<std::string> taken_over;
    const SystemId system = system_to_change(plan, state_);
    const std::vector<Recorded> superseded =
        resumed_ || has_tasks ? superseded_ : superseded_in(environment, system, superseded_);
    for (const Recorded& one : superseded) {
        Result<Journal> journal = Journal::reopen(environment, one.path, one.operation);
        if (!journal && journal.error().reason != ended_meanwhile) return fail(std::move(journal).error());
        if (journal) held.superseded.push_back(std::move(*journal));
        taken_over.insert(one.holders.begin(), one.holders.end());
    }
    if (needs_watchdog(plan) && !Watchdog::is_this_process(environment)) {
        TRY_ASSIGN(Watchdog watchdog, Watchdog::start(context_, id_));
        held.watchdog.emplace(std::move(watchdog));
    }
    // An operation from the Lease has no journal on this machine yet.
    if (resumed_ && !resumed_->path.empty()) {
        TRY_ASSIGN(held.journal, Journal::reopen(environment, resumed_->path, id_));
        // The watchdog may have advanced the operation during the prompt.
        TRY_ASSIGN(const Recorded latest, read_journal(resumed_->path));
        if (latest.intended != resumed_->intended) resumed_->final_offset.reset();
        resumed_->intended = latest.intended;
        resumed_->promoted = latest.promoted;
        resumed_->saved = latest.saved;
        taken_over.insert(latest.holders.begin(), latest.holders.end());
    }
    if (parent_ == nullptr) {
        Takeover takeover =
            takeover_for(context_, std::move(taken_over), proposal.abandoned ? proposal.abandoned->operation() : "");
        takeover.any = resumed_ || plan.mode == Mode::emergency;
        TRY_ASSIGN(held.own_lock, lock_instance(context_, state_, plan, id_, takeover,
                                                {proposal.lock_is_optional, proposal.writes_lock_key}));
    }
    if (parent_ == nullptr && proposal.rechecks_state) {
        LiveInstanceClient client(context_.loop(), context_.fleet(), state_, context_.client());
        const bool loss_accepted = resumed_ || !proposal.consent.warning.empty();
        TRY(recheck_state(client, before_, plan, loss_accepted));
    }
    held.lock = parent_ == nullptr ? held.own_lock.get() : &parent_->lock();
    if (!held.journal) TRY(open_journal(plan, proposal, has_tasks, held));
    if (held.journal) result_.journal = held.journal->path();
    // Tasks leave nothing that another machine could resume, and must not erase the plan of an unfinished change.
    if (!has_tasks) held.lock->note(lock_note_for(plan, id_));
    return {};
}

// Steps need their journal to be undone. Tasks can do without, as on a read-only file system.
Result<void> Change::open_journal(const Plan& plan, const Proposal& proposal, bool has_tasks, Held& held) {
    std::string continue_with = proposal.continue_with;
    if (has_tasks && continue_with.empty()) continue_with = Hint::again(context_.globals().typed);
    const Journal::Need need = observer_.needs_journal() ? Journal::Need::required : Journal::Need::optional;
    Result<Journal> journal = Journal::create(context_.environment(), id_, plan, continue_with, need);
    if (!journal && !has_tasks) return fail(std::move(journal).error());
    if (journal) {
        held.journal = std::move(*journal);
        for (const Step& step : plan.steps)
            if (resumed_ && resumed_->intended.contains(step.id)) TRY(held.journal->intend(step.id));
    } else {
        journal.error().message += ": this change will not appear in the history and cannot be resumed";
        result_.report.warnings.push_back(journal.error());
    }
    return {};
}

void Change::check_findings(const Plan& plan, const Proposal& proposal) {
    Report& report = result_.report;
    if (report.outcome != Outcome::done || parent_ != nullptr || observer_.keeps_watching()) return;
    if (proposal.reconnects) context_.fleet().close_idle();
    const Result<std::vector<Finding>> found = await_new_findings(context_, before_, plan, proposal.expected_findings);
    if (!found) {
        if (found.error().code != ErrorCode::interrupted)
            report.warnings.push_back({found.error().code, "the state after the change could not be read",
                                       found.error().message, Hint("status"), "NOT_OBSERVED"});
        return;
    }
    for (const Finding& finding : *found) {
        report.outcome = Outcome::incomplete;
        const bool names_node = finding.message.find(finding.node) != std::string::npos;
        report.errors.push_back({ErrorCode::conflict,
                                 names_node ? finding.message : finding.node + ": " + finding.message,
                                 "this critical finding appeared after the change",
                                 finding.hint.empty() ? Hint("status").text() : finding.hint, finding.code});
        result_.new_findings.push_back(report.errors.back());
    }
}

void Change::report_failed_steps(const Plan& plan) {
    // A guard repairs or reports what is left at its next poll.
    if (observer_.keeps_watching()) return;
    std::vector<Error> failures = take_needed_failures(plan, result_.report);
    // The operation is over, so there is nothing to resume.
    for (Error& failure : failures)
        if (failure.hint.empty() || failure.hint == Hint("resume").text()) failure.hint = Hint("status");
    if (parent_ == nullptr) return report_as_incomplete(std::move(failures), result_.report);
    for (Error& failure : failures) parent_->add_error(std::move(failure));
}

Error refused_by(std::string_view what, const std::vector<Check>& checks) {
    Error error{ErrorCode::refused, fmt::format("{} was refused by preflight checks: ", what), "", "", "CHECK_FAILED"};
    std::set<std::string> named;
    bool overridable = true;
    std::vector<std::string> overrides;
    for (const Check& check : checks) {
        if (!refuses(check)) continue;
        overridable = overridable && check.overridable;
        const std::string name = rules::problem_name(check.name);
        // The same check can fail on several nodes.
        if (named.insert(check.name).second) {
            error.message += (named.size() > 1 ? ", " : "") + name;
            overrides.insert(overrides.end(), {"--override", check.name});
        }
        error.cause += fmt::format("{}{}{}{}: {}, required: {}", error.cause.empty() ? "" : "; ", name,
                                   check.node.empty() ? "" : " of ", check.node, check.value, check.limit);
        if (error.hint.empty()) error.hint = check.hint;
    }
    if (overridable && !overrides.empty())
        error.hint += (error.hint.empty() ? "" : "\n") + Hint::again(overrides).text();
    return error;
}

Result<Ended> ended_by_another(const Recorded& recorded, Continue how) {
    const Outcome wanted = how == Continue::forward ? Outcome::done : Outcome::rolled_back;
    if (recorded.outcome != outcome_name(wanted)) return fail(is_finished(recorded));
    OperationResult result = result_for(recorded.operation, recorded.plan);
    result.journal = recorded.path;
    result.report.outcome = wanted;
    result.achieved = {fmt::format("operation {} was already ended by another redisctl process", recorded.operation)};
    return result;
}

Result<void> none_unfinished(const Environment& environment, const SystemId& system,
                             const std::set<std::string>& ignored) {
    for (const Recorded& recorded : read_open_journals(environment)) {
        if (!concerns(recorded, system) || ignored.contains(recorded.operation)) continue;
        const Plan& other = recorded.plan;
        const std::string at = step_title(other, recorded.last_step);
        if (recorded.running)
            return fail(Error{ErrorCode::refused, fmt::format("another change to {} is in progress", system.instance),
                              fmt::format("operation {} is running, at {}", recorded.operation, at), Hint("history"),
                              reasons::locked});
        if (recorded.unreadable)
            return fail(
                Error{ErrorCode::refused,
                      other.instance.empty()
                          ? fmt::format("operation {} is not finished, and its journal does not identify its instance",
                                        recorded.operation)
                          : fmt::format("operation {} of {} is not finished, and its journal is damaged",
                                        recorded.operation, other.instance),
                      fmt::format("{}: {}", recorded.path, recorded.unreadable->cause), recorded.unreadable->hint,
                      "UNFINISHED"});
        if (!recorded.continue_command.empty() || is_replaceable(recorded)) continue;
        return fail(Error{ErrorCode::refused,
                          fmt::format("operation {} of {} is not finished", recorded.operation, system.instance),
                          fmt::format("{}{} stopped at {} (operation started {})", other.command,
                                      other.from.empty() ? "" : fmt::format(" from {} to {}", other.from, other.to), at,
                                      recorded.started),
                          fmt::format("{}\n{}", Hint("resume", recorded.operation), Hint("abort", recorded.operation)),
                          "UNFINISHED"});
    }
    return {};
}

}  // namespace redisctl::changes
