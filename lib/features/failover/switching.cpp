#include "failover/switching.h"

#include "changes/plan/engines.h"
#include "changes/plan/same_system.h"
#include "changes/plan/steps.h"
#include "failover/decision.h"
#include "kube/ownership.h"
#include "model/addresses.h"
#include "model/data_ranking.h"
#include "model/home.h"
#include "model/isolation.h"
#include "model/join.h"
#include "model/routes.h"
#include "model/services.h"
#include "model/workers.h"
#include "observe/measurements.h"
#include "observe/observe.h"
#include "observe/sentinels.h"
#include "promotion/access_needed.h"
#include "promotion/await_sentinels.h"
#include "promotion/candidates.h"
#include "promotion/checks/reversal_checks.h"
#include "promotion/election.h"
#include "promotion/node_selection.h"
#include "promotion/promotion_record_steps.h"
#include "promotion/restart_protection.h"
#include "promotion/script_steps.h"
#include "recovery/recovery_tasks.h"
#include "rules/broken_replicas.h"
#include "rules/initial_master.h"
#include "runner/client_impact.h"
#include "runner/gitops_watch.h"
#include "runner/home_drift.h"
#include "session/identity.h"
#include "session/journal_directory.h"
#include "session/node_container.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

namespace redisctl {

namespace {

using changes::Mode;
using changes::Plan;
using failover::SwitchOptions;

namespace decision = failover::decision;

// A silent master uses up the whole timeout of each observation, and the outage lasts meanwhile. In Kubernetes the
// first one keeps its timeout, which also limits the API server.
constexpr Millis emergency_timeout{5'000}, repeated_observation_timeout{2'000};
constexpr int switch_back_attempts = 4;

// The Spotahome operator starts a Sentinel with a placeholder, and does not configure it while a pod is Terminating.
// Such a Sentinel knows no node and no peer, so it cannot interfere.
void disregard_unconfigured_sentinels(InstanceState& state) {
    if (!state.traits().has_operator() || std::ranges::none_of(state.nodes, model::is_stranded_master)) return;
    const auto is_unconfigured = [](const SentinelState& sentinel) {
        const auto& master = sentinel.master;
        return master && model::is_loopback(master->host) && master->known_replicas == 0 &&
               master->known_sentinels == 0;
    };
    if (std::ranges::all_of(state.sentinels, is_unconfigured)) return;
    if (std::erase_if(state.sentinels, is_unconfigured) > 0) model::rejoin(state);
}

// The loop around failover::decide(): everything that reads, waits or acts.
class Switch {
  public:
    Switch(Context& context, const std::string& command, SwitchOptions options, changes::ChangeObserver& observer,
           changes::TaskRun* parent)
        : context_(context),
          observer_(observer),
          parent_(parent),
          is_part_(parent != nullptr),
          change_(context, command, observer, parent),
          request_{std::move(options), command, change_.id()} {
        if (!is_part_) context.needs_own_addresses = true;  // a larger change has named the nodes
        options_.is_part = is_part_;
        options_.only_plan = change_.is_dry_run();
        progress_.may_recover = !is_part_;  // a rollout stops and starts pods itself
        if (options_.accept_data_loss && context.globals().without_kubernetes())
            context.answer_within(emergency_timeout);
        request_.file_prefix = fmt::format("{}/{}", changes::journal_directory(context.environment()), change_.id());
    }

    Result<changes::Ended> run() {
        TRY_ASSIGN(changes::Ended ended, decide_and_act());
        if (ended && !ended->report.committed && !recovered_by_.empty())
            ended->report.warnings.push_back(
                {ErrorCode::conflict, fmt::format("operation {} has changed the replicas before this", recovered_by_),
                 "that recovery is not undone", Hint("status"), "REPLICAS_RECOVERED"});
        return ended;
    }

  private:
    Result<changes::Ended> decide_and_act() {
        for (;;) {
            TRY_ASSIGN(InstanceState state, observe_instance());
            if (const Result<void> clear = check_journals(state); !clear) return change_.refuse(clear.error());
            TRY_ASSIGN(failover::Decision next, failover::decide(state, request_, progress_));

            if (const auto* nothing = std::get_if<decision::NothingToDo>(&next)) {
                if (!nothing->note.empty()) context_.messages().note(nothing->note);
                if (!options_.failed.empty()) warn_of_stale_services(state, state.masters.current);
                // A repeated command reports the master and the warning that its first run did.
                if (!options_.from.empty() || !options_.failed.empty()) result_.to = state.masters.current;
                changes::record_home_drift(context_, state, state.masters.current, rules::is_failover_protected(state));
                return restore_scripts(state);
            }
            if (std::holds_alternative<decision::AlreadyReplaced>(next))
                return replaced_by_sentinels(state, {state.masters.current, progress_.elapsed});
            if (const auto* refuse = std::get_if<decision::Refuse>(&next)) return change_.refuse(refuse->why);
            if (auto* execute = std::get_if<decision::Execute>(&next)) {
                std::optional<Plan> update = held_back_update_before(state, execute->plan);
                if (!update) return run_plan(state, std::move(execute->plan));
                TRY_ASSIGN(changes::Ended ended, update_held_back_pod(state, std::move(*update)));
                if (!ended || ended->report.outcome != changes::Outcome::done) return ended;
                continue;
            }
            if (const auto* recover = std::get_if<decision::RecoverReplicas>(&next)) {
                const failover::ReplicaRecovery& recovery = recover->recovery;
                TRY_ASSIGN(changes::Ended ended, recover_replicas(context_, change_, observer_, state, recovery));
                if (!ended || ended->report.outcome != changes::Outcome::done) return ended;
                progress_.recovery_steps.insert(recovery.steps.begin(), recovery.steps.end());
                if (ended->report.changed) recovered_by_ = ended->operation;
                responders_ = 0;
                continue;
            }
            if (const auto* retry = std::get_if<decision::Retry>(&next)) {
                TRY(pause_before(*retry));
                continue;
            }
            TRY_ASSIGN(const Waited waited, wait_for_sentinels(state, std::get<decision::AwaitSentinels>(next)));
            if (!waited.master.empty()) return replaced_by_sentinels(state, waited);
        }
    }

    Result<Observation> read_facts() {
        const observe::AccessNeeded access = failover::access_for(options_);
        if (responders_ > 0) {
            context_.look_until(Deadline::after(repeated_observation_timeout));
            Result<Observation> quick =
                observe::observe(context_, {observe::Depth::preflight, observe::Scope::one, access});
            context_.look_until(std::nullopt);
            if (quick ? count_responders(quick->state()) >= responders_ : quick.error().code == ErrorCode::interrupted)
                return quick;
        }
        return observe::observe(context_, {observe::Depth::preflight, observe::Scope::one, access});
    }

    static int64_t count_responders(const InstanceState& state) {
        const auto responds = [](const auto& server) { return server.view.has_value(); };
        return std::ranges::count_if(state.nodes, responds) + std::ranges::count_if(state.sentinels, responds);
    }

    Result<InstanceState> observe_instance() {
        TRY_ASSIGN(Observation one, read_facts());
        InstanceState& state = one.state();
        // The parent operation holds the lock.
        if (is_part_ && state.kubernetes) state.kubernetes->lock_holder = std::string();
        disregard_unconfigured_sentinels(state);
        const bool had_no_master = state.masters.current.empty();
        failover::leave_out_fenced_masters(state, options_);
        const bool is_master_revealed = had_no_master && state.view_of(state.masters.current) != nullptr;
        failover::find_failed_master(state, options_);
        // An emergency command must not turn into a planned switch. Without a known master, no login was tried.
        const bool may_be_planned = !options_.accept_data_loss && progress_.failed_master.empty();
        const bool has_strays =
            may_be_planned && state.masters.current.empty() && rules::disregard_stray_replicas(state);
        if (has_strays || is_master_revealed)
            TRY(observe::try_logins(context_.fleet(), state, Deadline::after(Millis(6'000))));
        responders_ = failover::mode_of(state) == Mode::emergency ? count_responders(state) : 0;
        TRY(failover::resolve_node_names(context_, state, options_));
        if (failover::mode_of(state) == Mode::planned)
            observe::probe_hellos(context_.fleet(), state, Deadline::after(Millis(3'000)));

        request_.kube_context = context_.kube_context();
        if (options_.to_home) options_.promote = model::initial_master_pod(state, state.system);
        options_.through_services = context_.route() == "direct";
        options_.one_host = context_.globals().hosts.size() == 1 && context_.globals().sentinels.empty();
        // The user could not choose among replicas that kept restarting. The data of the others is saved.
        const bool has_recovered = !progress_.recovery_steps.empty() && !failover::has_replica_killed_by_probe(state);
        if (has_recovered && options_.promote.empty() && failover::mode_of(state) == Mode::emergency)
            options_.promote = failover::best_restarted_replica(state);
        record_progress(one);
        return std::move(state);
    }

    void record_progress(const Observation& one) {
        const InstanceState& state = one.state();
        progress_.elapsed = std::chrono::floor<Millis>(SteadyClock::now() - began_);
        for (const auto* states : {&one.outdated, &one.instances})
            for (const InstanceState& earlier : *states) {
                if (progress_.first_master.empty()) progress_.first_master = earlier.masters.agreed;
                if (progress_.failed_master.empty())
                    progress_.failed_master = failover::failed_master_in(earlier, options_);
                if (progress_.first_master.empty()) progress_.first_master = progress_.failed_master;
            }

        change_.examined(state);
        result_.from = state.masters.current;
        if (state.masters.current.empty()) return;
        result_.to = options_.promote;
        result_.mode = failover::mode_of(state);
        if (result_.mode == Mode::emergency) progress_.failed_master = state.masters.current;
    }

    static bool has_promoted_silent_node(const changes::Recorded& recorded, const InstanceState& state) {
        const std::string& promoted = recorded.plan.to;
        const bool has_master = state.has_master();
        const bool is_silent = state.node(promoted) != nullptr && state.view_of(promoted) == nullptr;
        return !has_master && is_silent && changes::made_master(recorded, promoted);
    }

    // An interrupted switch can look like a failed master, and must be ended first. The exception is a switch whose new
    // master has failed: this one takes over its remaining work, which its watchdog cannot finish.
    Result<void> check_journals(InstanceState& state) {
        superseded_.clear();
        if (is_part_ || failover::mode_of(state) == Mode::planned) return {};
        const changes::SystemId system = identify(context_, state);
        std::set<std::string> operations;
        for (changes::Recorded& recorded : changes::read_open_journals(context_.environment())) {
            if (!changes::concerns(recorded, system)) continue;
            // While the old master is still detached, only the journal shows which node had become the master.
            const bool names_old_master = state.masters.lost_role && state.masters.current == recorded.plan.from;
            if ((state.masters.current.empty() || names_old_master) && has_promoted_silent_node(recorded, state)) {
                state.masters.lost_role = false;
                state.masters.current = result_.from = recorded.plan.to;
                result_.mode = Mode::emergency;
            }
            if (!changes::made_master(recorded, state.masters.current)) continue;
            for (NodeState& node : state.nodes)
                if (node.connections) std::erase(node.connections->operations, "redisctl:" + recorded.operation);
            operations.insert(recorded.operation);
            superseded_.push_back(std::move(recorded));
        }
        return changes::none_unfinished(context_.environment(), system, operations);
    }

    std::optional<Plan> held_back_update_before(const InstanceState& state, const Plan& plan) const {
        if (plan.mode != Mode::planned || std::ranges::any_of(plan.checks, changes::refuses)) return std::nullopt;
        return failover::plan_held_back_update(state, request_.command, plan.to);
    }

    Result<changes::Ended> update_held_back_pod(const InstanceState& state, Plan plan) {
        changes::Change update(context_, request_.command, observer_, parent_);
        update.examined(state);
        Result<changes::Ended> ended = update.run(std::move(plan), {.about = "update the initial master first"});
        if (!is_part_ && !observer_.keeps_watching()) context_.begin_operation(change_.id());
        return ended;
    }

    // The master may have come home without a switch.
    Result<changes::Ended> restore_scripts(const InstanceState& state) {
        Plan plan = changes::plan_about(state, request_.command);
        plan.master = state.masters.current;
        if (options_.to_home) {
            failover::add_script_updates(plan, failover::script_patches(state, plan.master));
            plan.to = plan.master;
            failover::add_restart_protection(state, {.may_change_services = options_.move_services}, plan);
            if (options_.move_services) failover::add_promotion_record(state, plan);
            plan.to.clear();
        }
        if (plan.steps.empty()) return change_.nothing_to_do();
        // Such a node would copy the initial master at its next restart, or as soon as that has its DNS name again.
        const bool is_isolated = model::is_isolated(state, kube::pod_named(state.pods, plan.master));
        for (const NodeState& node : state.nodes) {
            const bool is_stray =
                node.is_replica() && node.view->link_up != true && (is_isolated || node.master_node != plan.master);
            const bool is_unknown = !node.view && (is_isolated || node.name == model::designated_master(state));
            const bool may_be_newer = is_stray || is_unknown;
            if (may_be_newer)
                plan.checks.push_back({"other-nodes", changes::Verdict::block, node.name, "it may have newer data",
                                       "it replicates from " + plan.master, Hint("heal")});
        }
        for (changes::Step& step : plan.steps) step.essential = true;
        return change_.run(std::move(plan), {});
    }

    Result<void> pause_before(const decision::Retry& retry) {
        const bool is_first = progress_.first_retry.try_emplace(retry.reason, progress_.elapsed).second;
        if (is_first) context_.messages().note(retry.note);
        return context_.loop().pause(Deadline::after(Millis(300)));
    }

    Result<Waited> wait_for_sentinels(InstanceState& state, const decision::AwaitSentinels& wait) {
        TRY_ASSIGN(Waited waited, await_sentinels(context_, state, wait.awaited));
        options_.waited = true;
        if (waited.master.empty())
            context_.messages().note(fmt::format("the Sentinels took no action for {:.1f} s: {}",
                                                 static_cast<double>(waited.took.count()) / 1000.0,
                                                 failover::outlook(state).idle));
        return waited;
    }

    // Sentinels move no label or selector, so their failover alone may not restore writes.
    void warn_of_stale_services(const InstanceState& state, const std::string& master) {
        const NodeState* node = state.node(master);
        if (node == nullptr || !options_.move_services) return;
        for (const kube::Service* service : model::master_services(state)) {
            if (model::unmatched_keys(service->selector, node->labels).empty()) continue;
            result_.report.warnings.push_back(
                {ErrorCode::conflict,
                 fmt::format("Service {} did not select the master {} when it was read; writes through it fail until "
                             "it does",
                             service->meta.name, master),
                 "", Hint("heal", "--apply"), "OTHER_MASTER"});
        }
    }

    Result<changes::Ended> replaced_by_sentinels(const InstanceState& state, const Waited& waited) {
        result_.engine = changes::engines::sentinel;
        result_.mode = Mode::emergency;
        result_.from = progress_.failed_master;
        result_.to = waited.master;
        if (!options_.promote.empty() && options_.promote != waited.master)
            return change_.refuse(
                {ErrorCode::refused,
                 fmt::format("the Sentinels made {} the master, not {}", waited.master, options_.promote), "",
                 Hint("failover", "--promote", options_.promote), "OTHER_MASTER"});
        context_.messages().note(fmt::format("the Sentinels made {} the master after {:.1f} s", waited.master,
                                             static_cast<double>(waited.took.count()) / 1000.0));
        warn_of_stale_services(state, waited.master);
        if (std::optional<Error> warning = changes::hanging_clients_warning(state, result_.from))
            result_.report.warnings.push_back(std::move(*warning));
        result_.report.outcome = changes::Outcome::noop;
        result_.lost_reason =
            "the Sentinels performed the failover, so it is unknown which of the old master's last writes never "
            "reached a replica";
        return result_;
    }

    Result<changes::Ended> run_plan(const InstanceState& state, Plan plan) {
        add_owner_notes(state, plan);
        changes::Proposal proposal{.what = "the failover", .supersedes = std::move(superseded_)};
        proposal.overrides = &options_.overrides;
        if (!options_.move_services)
            proposal.expected_findings = {"MASTER_DISAGREEMENT", "ROLE_LABEL_MISMATCH", "SERVICE_ROUTES_TO_REPLICA"};
        // A disconnected replica with writes of its own may link to the new master and lose them. An emergency
        // failover saves those writes, and a rollout starts only if all replicas are linked.
        proposal.may_repair_links = plan.mode == Mode::planned && !is_part_;
        proposal.saved_replids = options_.saved_replids;
        if (plan.mode == Mode::emergency) {
            proposal.consent.warning = "Recent writes can be lost. ";
            // The key would be a write that has to be saved.
            if (failover::is_master_emptied(state)) proposal.writes_lock_key = false;
            if (!options_.accept_data_loss) proposal.refusal = data_loss_refusal(state, plan);
        }
        const std::vector<changes::Check> checks = plan.checks;
        TRY_ASSIGN(changes::Ended ended, change_.run(std::move(plan), proposal));
        // A rollout has shown them in its own plan, and may switch back.
        if (ended && ended->report.committed && !is_part_)
            failover::add_reversal_warnings(checks, ended->report.warnings);
        return ended;
    }

    Error data_loss_refusal(const InstanceState& state, const Plan& plan) const {
        std::vector<std::string> flags{"--accept-data-loss"};
        if (options_.failed.empty()) flags.insert(flags.end(), {"--failed", state.masters.current});
        return {ErrorCode::refused,
                fmt::format("{} {}, and a failover can lose its most recent writes", state.masters.current,
                            failover::failure_of_master(state)),
                plan.loss_reason, Hint::again(flags), "DATA_LOSS"};
    }

    // GitOps controllers assign no roles. An API server that has just failed to answer is not waited for again.
    void add_owner_notes(const InstanceState& state, Plan& plan) const {
        if (!state.kubernetes || !state.kubernetes->workloads) return;
        const auto pods = pods_running(state, state.nodes);
        for (const kube::Owner& owner :
             kube::read_ownership(*context_.client(), pods, *state.kubernetes->workloads).owners)
            if (!owner.is_gitops)
                plan.notes.push_back(fmt::format(
                    "{}, which may also assign roles and undo part of the failover; check again in a minute: {}",
                    owner.relation(), Hint("status")));
    }

    Context& context_;
    changes::ChangeObserver& observer_;
    changes::TaskRun* const parent_;
    const bool is_part_;
    changes::Change change_;
    changes::OperationResult& result_ = change_.result();
    failover::SwitchRequest request_;
    SwitchOptions& options_ = request_.options;
    failover::SwitchProgress progress_;
    int64_t responders_ = 0;  // in the last observation, if it showed an emergency
    const TimePoint began_ = SteadyClock::now();
    std::vector<changes::Recorded> superseded_;
    std::string recovered_by_;  // the last operation that has recovered replicas
};

bool was_plan_outdated(const Result<changes::Ended>& ended) {
    if (!ended || !*ended) return false;
    const changes::Report& report = (*ended)->report;
    return !report.committed && !report.errors.empty() && report.errors.front().code == ErrorCode::conflict;
}

}  // namespace

Result<void> switch_back_if_reset(Context& context, changes::OperationResult& result, changes::ChangeObserver& observer,
                                  SwitchOptions options, changes::TaskRun* parent) {
    if (!changes::was_planned_switch_reset(result) || context.has_two_systems()) return {};
    context.messages().note(fmt::format("{}; switching back to {}", result.report.errors.front().message, result.from));
    options.promote = result.from;
    options.from = result.to;
    options.avoid.clear();
    options.to_home = options.accept_data_loss = options.delete_old_pod = false;
    options.planned_only = true;
    // These checks ask for a better moment or place, and the old master is no worse than it was.
    options.overrides.insert(options.overrides.end(),
                             {"gitops", "drift", "k8s-node", "rollout", "latency", "background-save", "persistence"});
    changes::PartObserver without_prompts(observer);
    // The controller resets one Service after the other, and each reset outdates a plan that was made before it.
    for (int attempt = 1;; attempt++) {
        const Result<changes::Ended> back = Switch(context, "switchover", options, without_prompts, parent).run();
        if (attempt == switch_back_attempts || !was_plan_outdated(back))
            return changes::record_switch_back(back, observer, result);
    }
}

Result<changes::Ended> switch_master(Context& context, const std::string& command, SwitchOptions options,
                                     changes::ChangeObserver& observer, changes::TaskRun* parent) {
    if (options.delete_old_pod && (!options.accept_data_loss || context.globals().without_kubernetes()))
        return fail(ErrorCode::usage, "--delete-old-pod works only in Kubernetes, with --accept-data-loss",
                    options.accept_data_loss ? "the instance runs on plain hosts" : "--accept-data-loss is not given");
    TRY_ASSIGN(changes::Ended ended, Switch(context, command, options, observer, parent).run());
    if (ended) TRY(switch_back_if_reset(context, *ended, observer, std::move(options), parent));
    return ended;
}

}  // namespace redisctl
