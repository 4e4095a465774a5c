#include "failover/decision.h"

#include "base/text.h"
#include "failover/stale_names.h"
#include "fleet/grouping.h"
#include "model/home.h"
#include "model/join.h"
#include "model/masters.h"
#include "model/routes.h"
#include "model/self_fence.h"
#include "model/services.h"
#include "model/surviving_data.h"
#include "model/system.h"
#include "model/workers.h"
#include "promotion/await_sentinels.h"
#include "promotion/candidates.h"
#include "promotion/checks/emergency_checks.h"
#include "promotion/node_selection.h"
#include "promotion/script_steps.h"
#include "rules/emergency_findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace redisctl::failover {

namespace {

using decision::Refuse;
using decision::Retry;

// A Sentinel's ping or a replica's last byte can be 3 s old, and the kubelet's report of a restart a little older.
constexpr Millis recent_contact_limit{5'000};
constexpr Millis election_limit{30'000};
constexpr Millis stale_name_limit{120'000};  // for a replica that keeps restarting

Refuse refuse_switch(const char* reason, std::string message, std::string cause, std::string hint) {
    return {{ErrorCode::refused, std::move(message), std::move(cause), std::move(hint), reason}};
}

bool may_retry(const SwitchProgress& progress, Retry::Reason reason, Millis limit) {
    const auto first = progress.first_retry.find(reason);
    return first == progress.first_retry.end() || progress.elapsed - first->second < limit;
}

bool sentinels_have_replaced(const std::string& failed_master, const InstanceState& state) {
    const bool has_other_master = !failed_master.empty() && state.masters.current != failed_master;
    return has_other_master && mode_of(state) == Mode::planned && watched_by_sentinels(state);
}

std::optional<Decision> recover_first(ReplicaRecovery recovery, const SwitchProgress& progress) {
    if (!progress.may_recover || std::ranges::includes(progress.recovery_steps, recovery.steps)) return std::nullopt;
    return decision::RecoverReplicas{std::move(recovery)};
}

// Once its pod is gone, only the name that the replicas follow, or a Service's selector, shows which pod it was.
bool names_failed_master(const InstanceState& state, const std::string& name) {
    const std::string& master = state.masters.current;
    if (name == master) return true;
    if (state.ns.empty() || state.node(master) != nullptr || state.view_of(name) != nullptr) return false;
    const auto selects_it = [&](const kube::Service* service) { return model::pinned_pod(*service) == name; };
    return master.starts_with(name + ".") || std::ranges::any_of(model::master_services(state), selects_it);
}

Refuse refuse_bootstrap(const InstanceState& state) {
    return refuse_switch(
        "BOOTSTRAP", fmt::format("{} is in bootstrap mode: its master is external", state.name),
        "the operator makes every node replicate from spec.bootstrapNode of the RedisFailover, so none can be promoted",
        "remove bootstrapNode from the RedisFailover: the operator then makes the oldest pod the master");
}

// A restarted replica runs until its probe has failed several times, which is long enough to promote it.
Decision without_running_replica(const InstanceState& state, const SwitchOptions& options,
                                 const SwitchProgress& progress) {
    if (options.accept_data_loss)
        if (std::optional<Decision> recover = recover_first(recovery_without_master(state), progress))
            return std::move(*recover);
    constexpr const char* cause =
        "the kubelet keeps killing the replicas, because their liveness probe pings the master";
    const bool may_wait = options.accept_data_loss && !options.only_plan;
    if (may_wait && may_retry(progress, Retry::Reason::replica_restart, longest_back_off))
        return Retry{Retry::Reason::replica_restart, fmt::format("{}; waiting up to {} s for one to start again", cause,
                                                                 longest_back_off.count() / 1'000)};
    return refuse_switch("NO_MASTER", "no replica is running", cause,
                         may_wait ? Hint("doctor").text()
                                  : "to wait for a replica and promote it: " + Hint("failover", "--accept-data-loss"));
}

// During a Sentinel's failover, some replicas still follow the old master although a new one exists.
Decision without_master(const InstanceState& state, const SwitchOptions& options, const SwitchProgress& progress) {
    const bool is_being_replaced =
        !progress.failed_master.empty() && std::ranges::any_of(state.sentinels, &SentinelState::leads_failover);
    if (is_being_replaced && !options.only_plan && may_retry(progress, Retry::Reason::election, election_limit))
        return Retry{Retry::Reason::election, fmt::format("the Sentinels are replacing {}; waiting up to {} s",
                                                          progress.failed_master, election_limit.count() / 1'000)};
    if (no_node_read(state) && has_replica_killed_by_probe(state))
        return without_running_replica(state, options, progress);
    if (const std::optional<Error> unread = no_node_read(state)) return Refuse{*unread};
    std::string hint = model::way_to_one_master(state.system);
    if (const NodeState* denying = denying_node(state)) hint = denying->error()->hint;
    return refuse_switch("NO_MASTER", fmt::format("cannot determine which node of {} is the master", state.name),
                         state.masters.why_unknown, hint);
}

// The master may be the cause: it can be busy with a script, or require another password.
Result<Decision> without_candidate(const InstanceState& state, Error why) {
    if (why.code == ErrorCode::not_found) return fail(why);
    const NodeState* master = state.node(state.masters.current);
    if (master != nullptr && !master->view && master->view.error().code != ErrorCode::unreachable) {
        const Error& error = master->view.error();
        why.cause = fmt::format("{}: {}; {}", state.masters.current, error.message, why.cause);
        if (why.hint.empty()) why.hint = error.hint;
    }
    if (why.hint.empty()) why.hint = Hint("doctor");
    return Refuse{why};
}

// A master that is gone is no node any more. It is still an address, or a pod with the name of a numbered or generated
// sibling. A chart may also have a StatefulSet for the master alone, whose pods are then all gone.
bool may_name_node(const InstanceState& state, const std::string& name) {
    const bool is_address = name.find_first_of(":/") != std::string::npos;
    if (is_address || state.node(name) != nullptr) return true;
    if (state.ns.empty()) return false;
    const auto is_numbered_pod_of = [&](const std::string& set) {
        return name.starts_with(set + "-") && parse_int(std::string_view(name).substr(set.size() + 1)).has_value();
    };
    const auto is_sibling = [&](const kube::Pod* pod) {
        const kube::OwnerReference* owner = fleet::controller_of(*pod);
        if (owner != nullptr && owner->kind == "StatefulSet") return is_numbered_pod_of(owner->name);
        return name.starts_with(state.name + "-") || (owner != nullptr && name.starts_with(owner->name + "-"));
    };
    return std::ranges::any_of(state.pods, is_sibling) || is_numbered_pod_of(state.name + "-master") ||
           is_numbered_pod_of(state.name + "-primary");
}

Result<Decision> with_live_master(const InstanceState& state, const SwitchRequest& request,
                                  const SwitchProgress& progress) {
    const SwitchOptions& options = request.options;
    // Such a master has failed for its clients, but can still hand over without a loss.
    const bool is_stranded = model::is_stranded_master(*state.node(state.masters.current));
    if (options.failed == state.masters.current && !is_stranded)
        return decision::NothingToDo{fmt::format("{} is running as the master again", state.masters.current)};
    if (!options.failed.empty() && !may_name_node(state, options.failed))
        return fail(ErrorCode::not_found, fmt::format("--failed {}: there is no such node", printable(options.failed)),
                    state.ns.empty() ? "a node's name is HOST:PORT" : "a node's name is that of its pod",
                    Hint("status"));
    if (!options.failed.empty() && options.failed != state.masters.current)
        return decision::NothingToDo{fmt::format("{} has already replaced {}", state.masters.current, options.failed)};
    if (options.promote == state.masters.current || options.emergency_only) return decision::NothingToDo{};
    // Two people who start a failover at the same time want one switch.
    if (progress.first_master != state.masters.current && state.node(progress.first_master) != nullptr)
        return refuse_switch("OTHER_MASTER",
                             fmt::format("the master is {}, not {}", state.masters.current, progress.first_master),
                             "another failover happened while this command was running", Hint("status"));
    TRY_ASSIGN(CheckedChoice checked, choose_passing(state, options));
    const bool is_mistyped = !checked.choice.node && checked.choice.node.error().code == ErrorCode::not_found;
    if (is_stranded && !is_mistyped)
        if (std::optional<Decision> recover = recover_first(recovery_for_stranded_master(state), progress))
            return std::move(*recover);
    if (!checked.choice.node) return without_candidate(state, checked.choice.node.error());

    const bool may_converge = !options.only_plan && Settling::is_only_obstacle(checked.checks);
    if (may_converge && may_retry(progress, Retry::Reason::sentinels_converge, Settling::limit))
        return Retry{Retry::Reason::sentinels_converge, Settling::note()};

    const std::string& target = *checked.choice.node;
    const Millis stale_for = time_with_stale_name(state, target);
    const bool would_run = !options.only_plan && std::ranges::none_of(checked.checks, changes::refuses);
    if (would_run && stale_for > Millis(0) && may_retry(progress, Retry::Reason::stale_name, stale_name_limit))
        return Retry{
            Retry::Reason::stale_name,
            fmt::format("{} was just started; waiting up to {} s for the Sentinels to resolve its host name again",
                        target, std::min(stale_for, stale_name_limit).count() / 1'000)};

    Plan plan = plan_switch(state, request, target);
    plan.checks.insert_range(plan.checks.begin(), std::move(checked.checks));
    plan.candidates = std::move(checked.choice.scores);
    if (!checked.note.empty()) plan.notes.push_back(checked.note);
    return decision::Execute{std::move(plan)};
}

// Waits for evidence that the master is down, or for the Sentinels.
std::optional<Decision> wait_before_emergency(const InstanceState& state, const SwitchOptions& options,
                                              const SwitchProgress& progress) {
    if (is_master_emptied(state)) return std::nullopt;
    // The kubelet kills and restarts all replicas at about the same time, and any of them may have the most data.
    constexpr Millis restart_spread{15'000};
    const bool has_waited = progress.first_retry.contains(Retry::Reason::replica_restart);
    if (has_waited && has_replica_killed_by_probe(state) &&
        may_retry(progress, Retry::Reason::other_restarts, restart_spread))
        return Retry{Retry::Reason::other_restarts,
                     fmt::format("waiting up to {} s for the other replicas to start", restart_spread.count() / 1'000)};

    std::vector<Evidence> alive = hear_evidence(state);
    std::erase_if(alive, [](const Evidence& one) { return one.says_dead != SaysDead::no; });
    const bool seen_only_by_others = !alive.empty() && std::ranges::count(alive, "redisctl", &Evidence::witness) == 0;
    if (seen_only_by_others && may_retry(progress, Retry::Reason::recent_contact, recent_contact_limit))
        return Retry{
            Retry::Reason::recent_contact,
            fmt::format(
                "{} does not respond, but {} was in contact with it a moment ago; checking again for up to {} s",
                state.masters.current, alive.back().witness, recent_contact_limit.count() / 1'000)};
    // A dry run repeats only that check: a Sentinel drops the flag `disconnected` during each attempt to reconnect.
    if (options.only_plan) return std::nullopt;

    if (alive.empty() && !options.waited && watched_by_sentinels(state))
        if (const std::optional<Awaited> awaited = outlook(state).awaited) return decision::AwaitSentinels{*awaited};

    // An idle master sends its replicas only a PING every repl-ping-replica-period. A replica that has heard from it
    // since this command began proves that it runs, so there is nothing to wait for.
    const std::optional<OpenLink> link = open_link(state);
    if (!link || link->silent_for + Millis(2'000) < progress.elapsed) return std::nullopt;
    return Retry{
        Retry::Reason::replication_ping,
        fmt::format("{} does not respond, but the link of {} is up; waiting up to {} s for its next replication ping",
                    state.masters.current, link->replica, (link->limit - link->silent_for).count() / 1'000)};
}

// The replica with the most data, even if a check refuses it: only the user may decide to lose more. Among equal ones,
// the one that a Sentinel would promote.
std::string emergency_target(const InstanceState& state, const SwitchOptions& options, const Choice& choice) {
    if (!options.promote.empty()) return options.promote;
    for (const Election& election : elections(state))
        for (const Score& score : choice.scores) {
            const bool is_among_best = score.eligible && score.points == choice.scores.front().points;
            if (is_among_best && score.node == election.choice) return score.node;
        }
    return *choice.node;
}

// Not for a failover that will be refused anyway. A dry run shows the failover itself, unless a stopped replica may
// have the most data.
bool may_recover_before_emergency(const InstanceState& state, const SwitchOptions& options) {
    if (!options.accept_data_loss || options.hold) return false;
    if (options.only_plan && !has_replica_killed_by_probe(state)) return false;
    if (!options.promote.empty() && state.node(options.promote) == nullptr) return false;
    const NodeState* master = state.node(state.masters.current);
    if (options.delete_old_pod && master != nullptr && master->worker.has_failed()) return false;
    return std::ranges::count(hear_evidence(state), SaysDead::no, &Evidence::says_dead) == 0;
}

Result<Decision> with_failed_master(const InstanceState& state, const SwitchRequest& request,
                                    const SwitchProgress& progress) {
    const SwitchOptions& options = request.options;
    constexpr const char* condition = "is unreachable, is loading its data, or is no longer a master";
    const Hint replace("failover", rules::replace_master_arguments(state.masters.current));
    if (!options.failed.empty() && !names_failed_master(state, options.failed))
        return refuse_switch("OTHER_MASTER",
                             fmt::format("the failed master is {}, not {}", state.masters.current, options.failed), "",
                             replace);
    if (is_master_emptied(state) && (options.planned_only || options.promote == state.masters.current))
        return refuse_switch("MASTER_DEAD", fmt::format("{} came back empty", state.masters.current),
                             "a replica still has the data, until its next resync", replace);
    if (options.planned_only)
        return refuse_switch("MASTER_DEAD", fmt::format("{} {}", state.masters.current, condition),
                             "a planned failover needs a running master", "if it is really down: " + replace);
    if (state.masters.lost_role && options.promote == state.masters.current)
        return refuse_switch(
            "OLD_MASTER",
            fmt::format("{} was restarted and is no longer the master, and other nodes may have more data",
                        state.masters.current),
            "", Hint("failover", "--dry-run"));
    if (options.promote == state.masters.current)
        return refuse_switch("OLD_MASTER", fmt::format("{} is the failed master", state.masters.current),
                             fmt::format("it {}, so it cannot be promoted", failure_of_master(state)), replace);
    if (may_recover_before_emergency(state, options))
        if (std::optional<Decision> recover = recover_first(recovery_without_master(state), progress))
            return std::move(*recover);
    if (std::optional<Decision> wait = wait_before_emergency(state, options, progress)) return std::move(*wait);

    Choice choice = choose(state, options, Mode::emergency);
    if (!choice.node) return without_candidate(state, choice.node.error());
    if (options.hold)
        return refuse_switch("HOLD", "--hold needs a running master",
                             fmt::format("{} cannot pause writes: it {}", state.masters.current, condition),
                             "omit --hold");

    const std::string target = emergency_target(state, options, choice);
    Plan plan = plan_switch(state, request, target);
    TRY_ASSIGN(const std::vector<changes::Check> checks, emergency_checks(state, options, target));
    plan.checks.insert_range(plan.checks.begin(), checks);
    plan.candidates = std::move(choice.scores);
    return decision::Execute{std::move(plan)};
}

}  // namespace

const char* failure_of_master(const InstanceState& state) {
    if (state.masters.lost_role) return "was restarted and is no longer the master";
    if (is_master_emptied(state)) return "came back without its data";
    return state.view_of(state.masters.current) != nullptr ? "is loading its data" : "is down";
}

std::string failed_master_in(const InstanceState& state, const SwitchOptions& options) {
    const bool has_master = state.has_master();
    for (const SentinelState& sentinel : state.sentinels) {
        const NodeState* monitored = state.node(sentinel.master_node);
        if (monitored == nullptr || monitored->view) continue;
        // Once the successor is promoted, only an emergency command can still refer to the old master.
        if (!has_master || (options.accept_data_loss && sentinel.leads_failover())) return monitored->name;
    }
    if (has_master) return {};
    for (const NodeState& replica : state.nodes) {
        const NodeState* followed = state.node(replica.master_node);
        if (followed != nullptr && !followed->view) return followed->name;
    }
    return {};
}

void leave_out_fenced_masters(InstanceState& state, const SwitchOptions& options) {
    const auto is_left_out = [&](const NodeState& node) {
        return std::ranges::count(options.left_out, node.name) > 0 && model::is_fenced_master(node);
    };
    if (std::erase_if(state.nodes, is_left_out) > 0) model::rejoin(state);
}

Result<Decision> decide(const InstanceState& state, const SwitchRequest& request, const SwitchProgress& progress) {
    const SwitchOptions& options = request.options;
    if (sentinels_have_replaced(progress.failed_master, state)) return decision::AlreadyReplaced{};
    if (const Error* denied = denied_everywhere(state)) return fail(*denied);
    if (state.traits().master_outside) return refuse_bootstrap(state);
    if (std::optional<Error> why = model::operator_owns_roles(state)) return Refuse{std::move(*why)};
    if (state.masters.current.empty()) return without_master(state, options, progress);
    const bool has_other_master = !options.from.empty() && !selects_master(state, options.from);
    const bool is_wanted_master = options.promote.empty() || options.promote == state.masters.current;
    if (has_other_master && is_wanted_master && mode_of(state) == Mode::planned) return decision::NothingToDo{};
    if (has_other_master)
        return refuse_switch("OTHER_MASTER",
                             fmt::format("the master is {}, not {}", state.masters.current, options.from), "",
                             Hint("status"));
    if (options.to_home && options.promote.empty() && model::has_initial_master(state))
        return refuse_switch(
            "HOME_MISSING", fmt::format("the initial master pod of {} is missing", state.name),
            fmt::format("{} remains the master until that pod is back and in sync", state.masters.current),
            Hint::kubectl("get statefulsets,deployments,pods", "-n", state.ns));
    if (options.to_home && options.promote.empty())
        return fail(
            ErrorCode::refused, fmt::format("{} has no pod that always starts as master", state.name),
            fmt::format("its deployment type is {}, which has no fixed master pod", model::setup_title(state.system)));
    if (mode_of(state) == Mode::planned) return with_live_master(state, request, progress);
    return with_failed_master(state, request, progress);
}

}  // namespace redisctl::failover
