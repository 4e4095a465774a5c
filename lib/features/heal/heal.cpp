#include "heal/heal.h"

#include "base/reasons.h"
#include "changes/executor/live_instance_client.h"
#include "changes/plan/replaceable.h"
#include "changes/plan/same_system.h"
#include "changes/plan/steps.h"
#include "heal/diagnosis.h"
#include "heal/permissions.h"
#include "heal/remaining_faults.h"
#include "health/lost_data.h"
#include "model/data_ranking.h"
#include "model/home.h"
#include "model/replication.h"
#include "model/system.h"
#include "observe/measurements.h"
#include "observe/observe.h"
#include "observe/operations.h"
#include "promotion/access_needed.h"
#include "recovery/recovery_tasks.h"
#include "redis/history.h"
#include "redis/info_fields.h"
#include "redis/keyspace.h"
#include "rules/emergency_findings.h"
#include "rules/links/links.h"
#include "runner/continuation.h"
#include "runner/home_drift.h"
#include "session/identity.h"
#include "session/journal_directory.h"
#include "session/node_names.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace redisctl::heal {

namespace {

constexpr size_t journals_searched_by_heal = 20;

Result<void> check_same_processes(const InstanceState& before, const InstanceState& now) {
    for (const NodeState& node : now.nodes) {
        if (!node.view) continue;
        const redis::NodeView* earlier = before.view_of(node.name);
        if (earlier != nullptr && earlier->run_id == node.view->run_id && earlier->role == node.view->role) continue;
        return fail(Error{ErrorCode::conflict, fmt::format("{} has changed since the master was chosen", node.name), "",
                          Hint("heal"), outdated_choice_reason});
    }
    return {};
}

class Heal {
  public:
    Heal(Context& context, const HealRequest& request, ChangeObserver& observer, TaskRun* parent)
        : context_(context),
          request_(request),
          observer_(observer),
          is_part_(parent != nullptr),
          reports_faults_(!is_part_ && !observer.keeps_watching()),
          change_(context, "heal", observer, parent),
          options_(request.options) {
        if (!is_part_) context.needs_own_addresses = true;  // a larger change has named the nodes
        options_.is_part = is_part_;
        options_.operation = change_.id();
        options_.directory = journal_directory(context.environment());
    }

    Result<Healed> run() {
        TRY_ASSIGN(InstanceState state, observe::for_change(context_, access_for({})));
        if (reports_faults_) health::add_lost_data_finding(context_, state);
        change_.examined(state);
        if (const auto unread = no_node_read(state); unread && state.nodes.empty())
            return Healed{change_.refuse(*unread), {}};
        if (const Error* denied = denied_everywhere(state)) return fail(*denied);
        const auto sees_no_failure = [](const NodeState& node) { return node.view && !node.view->is_cluster_down; };
        if (state.traits().is_cluster() && !std::ranges::all_of(state.nodes, sees_no_failure))
            return fail(Error{ErrorCode::refused, "heal does not repair a Redis Cluster", "it has one master per shard",
                              "use the tool for clusters: redis-cli --cluster check HOST:PORT", "CLUSTER_MODE"});
        if (request_.decided_on != nullptr) TRY(check_same_processes(*request_.decided_on, state));
        if (const std::optional<ReplicaRecovery> recovery = needed_recovery(state))
            return recover_first(state, *recovery);
        LiveInstanceClient client(context_.loop(), context_.fleet(), state, context_.client());
        TRY_ASSIGN(HealInput input, gather_input(client, state));
        Diagnosis diagnosis = diagnose(state, input);
        if (has_recovered_ && input.keep.empty()) {
            input.keep = choice_after_recovery(state, diagnosis);
            diagnosis = diagnose(state, input);
        }
        if (const std::optional<Error> why = model::operator_owns_roles(state); why && !diagnosis.healthy())
            return Healed{change_.refuse(*why), {}};
        if (is_request_for_failover(state, input, diagnosis))
            return fail(ErrorCode::refused, fmt::format("--keep {}: this node is not the master", request_.keep),
                        "nothing needs to be fixed, and heal does not change the master of a healthy instance",
                        Hint("failover", "--promote", request_.keep));
        std::optional<Error> restart_risk;
        if (!diagnosis.survivor.empty()) {
            state.masters.current = diagnosis.survivor;
            TRY(observe::try_logins(context_.fleet(), state, Deadline::after(Millis(5'000))));
            check_logins(state, diagnosis, logs_in_as_default_user(*state.node(diagnosis.survivor)));
            for (const std::string& name : diagnosis.followers()) {
                const NodeState& node = *state.node(name);
                check_repair_permissions(node, node.is_master() || diagnosis.has_lost_writes(name), diagnosis.checks);
            }
            check_saving(state, diagnosis, options_.give_up);
            const Plan draft = plan_heal(state, diagnosis, options_);
            check_routes(draft, diagnosis);
            restart_risk = restart_warning(draft);
        }
        change_.result().to = diagnosis.survivor;
        std::vector<Error> warnings = unknown_routes(state);
        for (const Finding& finding : state.findings)
            if (reports_faults_ && (finding.code == "WRITES_LOST" || finding.code == "DATA_LOST"))
                warnings.push_back({ErrorCode::conflict, finding.message, "", finding.hint, finding.code});
        change_.result().report.warnings = warnings;
        if (diagnosis.healthy()) {
            if (restart_risk && reports_faults_) change_.result().report.warnings.push_back(*restart_risk);
            return without_repair(state);
        }
        if (request_.on_diagnosis) request_.on_diagnosis(state, diagnosis);
        Proposal proposal{.supersedes = std::move(superseded_), .sync_timeout = options_.timeout};
        if (needs_consent(state, diagnosis, options_)) proposal.consent.warning = "Recent writes can be lost. ";
        if (diagnosis.loses() && is_part_)
            proposal.refusal =
                Error{ErrorCode::refused, "the repair can lose recent writes", "", Hint("heal"), "DATA_LOSS"};
        // A switch that only waits for a Service is idle too, but has changed nothing on the nodes.
        if (diagnosis.changes_servers()) proposal.abandoned = input.record;
        Plan plan = plan_heal(state, diagnosis, options_);
        for (const Error& warning : warnings) plan.notes.push_back(warning.message);
        proposal.describe = [&](OperationResult& result) {
            result.report.warnings.insert(result.report.warnings.end(), warnings.begin(), warnings.end());
            report_remaining_faults(state, result.report);
        };
        TRY_ASSIGN(Ended ended, change_.run(std::move(plan), proposal));
        if (change_.is_dry_run()) return Healed{std::nullopt, next_command(state, diagnosis)};
        return Healed{std::move(ended), {}};
    }

  private:
    std::optional<ReplicaRecovery> needed_recovery(const InstanceState& state) const {
        if (!reports_faults_ || has_recovered_) return std::nullopt;
        ReplicaRecovery recovery = recovery_for_isolated_master(state);
        // --keep is the way past a rollout that never ends.
        const bool only_waits = recovery.suspended_probes.empty();
        if (recovery.steps.empty() || (only_waits && !request_.keep.empty())) return std::nullopt;
        return recovery;
    }

    Result<Healed> recover_first(const InstanceState& state, const ReplicaRecovery& recovery) {
        TRY_ASSIGN(Ended ended, recover_replicas(context_, change_, observer_, state, recovery));
        if (!ended) return Healed{std::nullopt, Hint::again("--apply")};
        if (ended->report.outcome != Outcome::done) return Healed{std::move(ended), {}};
        has_recovered_ = true;
        return run();
    }

    // The user could not choose among pods that kept restarting, and a restart erases their replication history. So
    // the last failover's choice stands, unless another replica is recommended. The others' data is saved.
    static std::string choice_after_recovery(const InstanceState& state, const Diagnosis& diagnosis) {
        const std::string home = model::initial_master_pod(state, state.system);
        const std::vector<std::string>& offered = diagnosis.choice.nodes;
        if (offered.empty() && diagnosis.survivor != home) return {};
        if (offered.size() == 1 && offered.front() != home) return offered.front();
        const std::string designated = model::designated_master(state);
        const redis::NodeView* view = state.view_of(designated);
        return view != nullptr && redis::key_count(*view) > 0 ? designated : "";
    }

    // The user keeps a linked replica of a healthy instance. A failover moves the master with a much shorter pause.
    static bool is_request_for_failover(const InstanceState& state, HealInput input, const Diagnosis& diagnosis) {
        if (input.keep.empty()) return false;
        if (diagnosis.handed_over_by.empty()) return diagnosis.healthy() && input.keep != diagnosis.survivor;
        input.keep.clear();
        return diagnose(state, input).healthy() && remaining_faults(state).empty();
    }

    bool logs_in_as_default_user(const NodeState& node) {
        const std::optional<redis::Login> login = context_.login(node).value_or(std::nullopt);
        return login && (login->user.empty() || login->user == "default");
    }

    // Until the transfer begins, after repl-diskless-sync-delay, the replica only reports that its link is down.
    static bool is_starting_resync(const InstanceState& state) {
        const NodeState* master = state.only_master();
        if (master == nullptr || !master->view) return false;
        return std::ranges::count(master->view->replicas, "wait_bgsave", &redis::AttachedReplica::state) > 0;
    }

    // A node that the Sentinels have just demoted or repointed needs a moment for its handshake. The link may also have
    // come up since the finding was made, and then has no diagnosis.
    static bool may_be_connecting(const InstanceState& state) {
        constexpr int64_t handshake_seconds = 5;
        const NodeState* master = state.only_master();
        if (master == nullptr) return false;
        const std::vector<rules::FaultyLink> links = rules::faulty_links(state);
        return std::ranges::any_of(state.findings, [&](const Finding& finding) {
            const NodeState* node = finding.code == "REPLICA_LINK_DOWN" ? state.node(finding.node) : nullptr;
            if (node == nullptr || !node->view || node->master_node != master->name) return false;
            const bool has_known_cause = std::ranges::any_of(links, [&](const rules::FaultyLink& one) {
                return one.link.is_replication() && one.link.is_broken() && one.link.from.name() == node->name &&
                       one.fault.layer != rules::Layer::unknown;
            });
            return !has_known_cause && node->view->link_down_seconds.value_or(0) <= handshake_seconds;
        });
    }

    Healed without_repair(const InstanceState& state) {
        std::vector<Error> faults = reports_faults_ ? remaining_faults(state) : std::vector<Error>();
        if (!faults.empty() && (is_starting_resync(state) || may_be_connecting(state)))
            faults = await_remaining_faults(context_, state).value_or(faults);
        if (faults.empty()) return {change_.nothing_to_do(), {}};
        OperationResult result = change_.refuse(faults.front());
        result.report.errors = faults;
        return {std::move(result), {}, change_.is_dry_run()};
    }

    void report_remaining_faults(const InstanceState& before, Report& report) {
        const bool has_succeeded = report.outcome == Outcome::done || report.outcome == Outcome::noop;
        if (!has_succeeded || !reports_faults_) return;
        const Result<std::vector<Error>> faults = await_remaining_faults(context_, before);
        if (!faults) {
            std::erase_if(report.warnings, [](const Error& warning) { return warning.reason == "NOT_OBSERVED"; });
            report.errors = {{faults.error().code, "it is unknown whether the instance is repaired",
                              faults.error().message, Hint("status"), "NOT_OBSERVED"}};
            report.outcome = Outcome::unknown;
            return;
        }
        report.errors = *faults;
        if (!report.errors.empty()) report.outcome = report.changed ? Outcome::incomplete : Outcome::refused;
    }

    // Only a warning: two masters must be repairable while the Services cannot be listed.
    static std::vector<Error> unknown_routes(const InstanceState& state) {
        if (!state.kubernetes || !state.kubernetes->services_error) return {};
        const Error& why = *state.kubernetes->services_error;
        return {{why.code, "it is unknown whether the Services route to the master, so they are not repaired",
                 why.message, why.hint, "SERVICES_UNKNOWN"}};
    }

    Result<HealInput> gather_input(InstanceClient& client, const InstanceState& state) {
        HealInput input;
        input.keep = request_.keep;
        const std::vector<std::string> masters = state.masters.claimed;
        for (const fleet::Stranger& foreign : state.strangers)
            if (foreign.node.name == request_.keep)
                return fail(ErrorCode::not_found, fmt::format("{} belongs to another instance", request_.keep),
                            foreign.why, Hint("status"));
        if (!request_.keep.empty() && state.node(request_.keep) == nullptr)
            return fail(unknown_node(request_.keep, state.names()));
        for (const std::string& name : options_.give_up)
            if (state.node(name) == nullptr) return fail(unknown_node(name, state.names()));
        TRY_ASSIGN(input.divergent_writes, compare_masters(client, state, options_.limits));
        const SystemId system = identify(context_, state);
        // Recent switches name the previous values of temporary settings.
        std::vector<Recorded> journals =
            read_journals(context_.environment(), journals_searched_by_heal, &JournalSummary::names_master);
        std::erase_if(journals, [](const Recorded& one) { return !one.ended; });
        const std::vector<Recorded> open = read_open_journals(context_.environment());
        journals.insert(journals.begin(), open.begin(), open.end());
        const std::vector<Recorded> replaced = observe::read_replaced_journals(context_, state);
        for (Recorded& recorded : journals) {
            if (!concerns(recorded, system) || is_replaceable(recorded)) continue;
            const bool is_replaced = std::ranges::count(replaced, recorded.operation, &Recorded::operation) > 0;
            if (!recorded.ended && (is_replaced || cannot_be_resumed(recorded, state))) {
                superseded_.push_back(recorded);
                recorded.ended = true;
            }
            input.journals.push_back(std::move(recorded));
        }
        TRY_ASSIGN(input.paused, paused_among(client, state, masters));
        std::vector<std::string> answering = state.names();
        std::erase_if(answering, [&](const std::string& name) { return state.view_of(name) == nullptr; });
        input.record = read_switch_record(client, masters.empty() ? answering : masters);
        input.record_is_running = input.record && is_running(client, answering, *input.record);
        return input;
    }

    // Only Valkey reports a pause (INFO clients). On Redis, queue a write and discard it: it blocks during a pause like
    // any other write, and changes nothing (redis src/server.c processCommand).
    static Result<std::vector<std::string>> paused_among(InstanceClient& client, const InstanceState& state,
                                                         const std::vector<std::string>& masters) {
        std::vector<std::string> paused;
        std::vector<Ask> asks;
        for (const std::string& name : masters) {
            const NodeState& node = *state.node(name);
            const std::string reason = redis::text_of(node.info, "paused_reason");
            if (!reason.empty()) {
                if (reason != "none") paused.push_back(name);
                continue;
            }
            if (model::at_least(node.view->version, "6.2") != true || node.view->loading == true) continue;
            asks.push_back({name, {{"MULTI"}, {"SET", "redisctl:probe:paused", "1"}, {"DISCARD"}}});
        }
        if (asks.empty()) return paused;
        const std::vector<Answer> answers = client.ask(asks, Deadline::after(Millis(1'000)));
        for (size_t i = 0; i < answers.size(); i++) {
            if (answers[i]) continue;
            if (answers[i].error().code == ErrorCode::interrupted) return fail(answers[i].error());
            if (answers[i].error().reason == reasons::no_answer) paused.push_back(asks[i].node);
        }
        return paused;
    }

    // Adds the Services, annotations and labels that the plan would correct to the problems.
    static void check_routes(const Plan& plan, Diagnosis& diagnosis) {
        if (std::ranges::any_of(plan.steps, is_protection_step))
            diagnosis.problems.push_back(
                fmt::format("the start of the initial master does not fit the master {}", diagnosis.survivor));
        for (const Step& step : plan.steps) {
            if (is_protection_step(step)) continue;
            if (const auto* patch = std::get_if<PatchSelector>(&step.action))
                diagnosis.problems.push_back(
                    fmt::format("Service {} does not route to {}", patch->service, diagnosis.survivor));
            if (const auto* wait = std::get_if<AwaitEndpoints>(&step.action);
                wait && std::ranges::count(plan.steps, "route-" + wait->service, &Step::id) == 0)
                diagnosis.problems.push_back(
                    fmt::format("the endpoints of Service {} do not follow its selector", wait->service));
            if (const auto* patch = std::get_if<PatchScripts>(&step.action))
                diagnosis.problems.push_back(fmt::format("the scripts in ConfigMap {} assume another master than {}",
                                                         patch->config_map, diagnosis.survivor));
            if (const auto* annotate = std::get_if<Annotate>(&step.action);
                annotate && annotate->values.begin()->second.empty()) {
                std::string problem = fmt::format(
                    "Service {} has an outdated annotation: the master is back on the chart's initial master pod",
                    annotate->service);
                if (!std::ranges::contains(diagnosis.problems, problem))
                    diagnosis.problems.push_back(std::move(problem));
            }
            if (const auto* label = std::get_if<PatchLabel>(&step.action); label && step.id.starts_with("unlabel"))
                diagnosis.problems.push_back(
                    fmt::format("pod {} has the master label {}={}, but should not be the master", label->pod,
                                label->key, label->from));
        }
    }

    std::string next_command(const InstanceState& state, const Diagnosis& diagnosis) const {
        if (diagnosis.checks.size() == 1 && !diagnosis.choice.nodes.empty())
            return rules::choice_hint(state, diagnosis.choice.nodes,
                                      [](const std::string& node) { return Hint::again("--keep", node, "--apply"); });
        if (!diagnosis.checks.empty()) return diagnosis.checks.front().hint;
        std::vector<std::string> more{"--apply"};
        if (diagnosis.loses()) more.insert(more.end(), {"--confirm", state.name});
        return Hint::again(more);
    }

    Context& context_;
    const HealRequest& request_;
    ChangeObserver& observer_;
    const bool is_part_;
    const bool reports_faults_;  // a rollout and the guard observe the instance themselves
    Change change_;
    HealOptions options_;
    std::vector<Recorded> superseded_;
    bool has_recovered_ = false;
};

}  // namespace

Result<std::vector<DivergentWrites>> compare_masters(InstanceClient& client, const InstanceState& state,
                                                     const ReadLimits& limits) {
    std::vector<DivergentWrites> compared;
    for (const std::string& master : state.masters.claimed)
        for (const NodeState& other : state.nodes) {
            const bool is_other_master = other.name != master && std::ranges::count(state.masters.claimed, other.name);
            const bool is_disconnected = other.is_replica() && other.view->link_up != true;
            const bool is_ahead = is_disconnected && redis::compare(*other.view, *state.view_of(master)).only_first > 0;
            if (!is_other_master && !is_ahead) continue;
            TRY_ASSIGN(compared.emplace_back(), read_divergent_writes(client, master, other.name, limits));
        }
    return compared;
}

Result<Healed> heal(Context& context, const HealRequest& request, ChangeObserver& observer, TaskRun* parent) {
    return Heal(context, request, observer, parent).run();
}

}  // namespace redisctl::heal
