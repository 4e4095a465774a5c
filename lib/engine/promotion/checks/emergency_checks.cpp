#include "promotion/checks/emergency_checks.h"

#include "base/reasons.h"
#include "base/text.h"
#include "checks/check_names.h"
#include "model/persistence.h"
#include "model/workers.h"
#include "promotion/candidates.h"
#include "promotion/checks/pre_checks.h"
#include "promotion/checks/pre_checks_parts.h"
#include "redis/keyspace.h"
#include "rules/broken_replicas.h"
#include "rules/emergency_findings.h"
#include "rules/unread_master.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace redisctl::failover {

namespace {

using redis::NodeView;
using redis::Role;

// The server replies but cannot serve, and may never recover.
bool speaks_only(const Error& error) {
    return error.reason == reasons::busy || error.reason == reasons::loading || error.reason == reasons::max_clients;
}

bool speaks(const Error& error) {
    return error.code == ErrorCode::server || error.code == ErrorCode::unauthenticated ||
           error.code == ErrorCode::forbidden || error.code == ErrorCode::protocol;
}

// The error with which the master replies to every command; nullptr if it serves, or is silent.
const Error* master_error_reply(const InstanceState& state) {
    const NodeState* master = state.node(state.masters.current);
    const bool replies = master != nullptr && !master->view && master->view.error().code == ErrorCode::server;
    return replies ? &master->view.error() : nullptr;
}

// Describes a master that is running but has lost its role.
std::string lost_sentence(const InstanceState& state) {
    const NodeView& view = *state.view_of(state.masters.current);
    return fmt::format("{} was restarted as a replica of {}:{}, and no other node became the master",
                       state.masters.current, view.master_host, view.master_port.value_or(0));
}

Evidence of_ourselves(const InstanceState& state) {
    const NodeState* master = state.node(state.masters.current);
    const auto say = [](SaysDead says, std::string sentence) {
        return Evidence{"redisctl", says, std::move(sentence)};
    };
    if (master == nullptr)
        return say(
            SaysDead::yes,
            state.ns.empty()
                ? fmt::format("{} was not queried: none of the given hosts has this address", state.masters.current)
                : fmt::format("no pod of {} has the address {}", state.full_name(), state.masters.current));
    if (!master->view) {
        const Error& error = master->view.error();
        const bool is_denied_by_kubernetes =
            error.code == ErrorCode::forbidden && error.reason != reasons::noperm && error.reason != reasons::denied;
        if (is_denied_by_kubernetes || error.in_tunnel)
            return say(SaysDead::unknown,
                       fmt::format("{} could not be queried: {}", state.masters.current, error.message));
        if (speaks_only(error))
            return say(SaysDead::unknown,
                       fmt::format("{} responds but does not serve clients: {}", state.masters.current, error.message));
        if (speaks(error))
            return say(SaysDead::no, fmt::format("{} responds: {}", state.masters.current, error.message));
        return say(SaysDead::yes, fmt::format("{} does not respond: {}", state.masters.current, error.message));
    }
    if (state.masters.lost_role) return say(SaysDead::yes, lost_sentence(state));
    if (master->view->loading == true)
        return say(SaysDead::unknown, fmt::format("{} is loading its data", state.masters.current));
    return say(SaysDead::no,
               fmt::format("{} responds as a {}", state.masters.current, redis::role_name(master->view->role)));
}

// The master cannot be asked for its period, so the replica's stands for it. Both clocks count whole seconds.
Millis ping_due_after(const NodeState& replica) {
    constexpr int64_t default_ping_period = 10;
    return std::chrono::seconds(replica.number("repl-ping-replica-period").value_or(default_ping_period) + 2);
}

// Such a replica does not try the master, so only a link that broke together with the worker is evidence.
bool is_blind_witness(const InstanceState& state, const NodeState& replica) {
    constexpr int64_t default_repl_timeout = 60;
    const NodeState* master = state.node(state.masters.current);
    if (master == nullptr || !model::has_no_path(*master) || !model::has_lost_route_to(state, replica, *master))
        return false;
    const std::optional<int64_t> not_ready_at = parse_rfc3339(master->worker.since);
    const std::optional<int64_t> now = parse_rfc3339(rfc3339_now());
    if (!replica.view->link_down_seconds || !not_ready_at || !now) return true;
    const int64_t noticed_at = *now - *replica.view->link_down_seconds;
    return noticed_at - replica.number("repl-timeout").value_or(default_repl_timeout) > *not_ready_at;
}

std::optional<Evidence> of_replica(const InstanceState& state, size_t i) {
    const Result<NodeView>& view = state.nodes[i].view;
    const std::string &name = state.nodes[i].name, &followed = state.nodes[i].master_node;
    if (!view || view->role != Role::replica || name == state.masters.current) return std::nullopt;
    if (!followed.empty() && followed != state.masters.current) return std::nullopt;
    // In a circle of replicas the links stay up.
    if (state.masters.lost_role && view->link_up == true)
        return Evidence{name, SaysDead::yes, "it replicates from a replica"};
    if (is_blind_witness(state, state.nodes[i]))
        return Evidence{name, SaysDead::unknown,
                        fmt::format("{} leads nowhere while the master's pod is not Ready", view->master_host)};
    if (view->link_up == false)
        return Evidence{name, SaysDead::yes,
                        view->link_down_seconds
                            ? fmt::format("its link to the master has been down for {} s", *view->link_down_seconds)
                            : "its link to the master is down"};
    if (model::has_just_heard_master(*view))
        return Evidence{
            name, SaysDead::no,
            fmt::format("its link is up, and it last received data from the master {} s ago", *view->last_io_seconds)};
    // The link itself stays up until repl-timeout. A master that replies BUSY sends no pings either, but is not dead.
    const bool missed_ping = view->link_up == true && master_error_reply(state) == nullptr &&
                             std::chrono::seconds(view->last_io_seconds.value_or(0)) >= ping_due_after(state.nodes[i]);
    return Evidence{name, missed_ping ? SaysDead::yes : SaysDead::unknown,
                    view->link_up == true && view->last_io_seconds
                        ? fmt::format("its link is up, but it has received nothing from the master for {} s",
                                      *view->last_io_seconds)
                        : "it does not report when it last received data from the master"};
}

Evidence of_sentinel(const InstanceState& state, const SentinelState& sentinel) {
    const auto say = [&](SaysDead says, std::string sentence) {
        return Evidence{sentinel.name, says, std::move(sentence)};
    };
    if (sentinel.error()) return say(SaysDead::unknown, sentinel.error()->message);
    if (!sentinel.master) return say(SaysDead::unknown, "it is not monitoring this instance's master");
    if (!sentinel.master_node.empty() && sentinel.master_node != state.masters.current)
        return say(SaysDead::unknown, fmt::format("it reports {} as the master", sentinel.master_node));
    const std::string& flags = sentinel.master->flags;
    if (flags.find("_down") != flags.npos) return say(SaysDead::yes, fmt::format("it reports the flags {}", flags));
    if (state.masters.lost_role)
        return say(SaysDead::unknown,
                   fmt::format("it can reach the node, but the node is not a master (flags: {})", flags));
    if (const NodeView* master = state.view_of(state.masters.current); master != nullptr && master->loading == true)
        return say(SaysDead::unknown, "it treats LOADING as a valid reply");
    if (sentinel.master->link.is_disconnected)
        return say(SaysDead::unknown, "it has no working connection to the master");
    // In TILT mode, a Sentinel never reports a node as down.
    const std::optional<int64_t> silent = sentinel.master->ping_age_ms;
    if (silent && *silent >= 1'000 * (model::recent_contact_seconds + 1))
        return say(SaysDead::unknown,
                   fmt::format("it reports the flags {}, but has had no response from the master for {} s", flags,
                               *silent / 1'000));
    return say(SaysDead::no, fmt::format("it reports no problem (flags: {})", flags));
}

// Pod status is as old as the kubelet's last report: it can prove that a pod is gone, but not that it is running.
std::vector<Evidence> of_kubernetes(const InstanceState& state) {
    std::vector<Evidence> evidence;
    const auto i = state.index_of(state.masters.current);
    if (!state.kubernetes || !i) return evidence;
    const NodeState& place = state.nodes[*i];
    if (const kube::Pod* pod = kube::pod_named(state.pods, place.pod)) {
        const std::string status = fmt::format("{}{}", pod->phase, pod->ready ? " and Ready" : ", not Ready");
        // The phase is Unknown if the API server has lost contact with the machine too.
        const bool is_current = pod->phase != "Unknown" && !place.worker.is_not_ready;
        const bool gone = is_current && (place.not_running.has_value() || pod->phase != "Running");
        evidence.push_back({"pod/" + place.pod, gone ? SaysDead::yes : SaysDead::unknown,
                            gone && place.not_running ? place.not_running->message
                                                      : fmt::format("its last reported state is {}", status)});
    }
    const auto machine = state.kubernetes->k8s_nodes.find(place.k8s_node);
    if (machine == state.kubernetes->k8s_nodes.end()) return evidence;
    const std::string witness = "k8s-node/" + place.k8s_node;
    evidence.push_back({witness, SaysDead::unknown,
                        !machine->second ? machine->second.error().message
                        : machine->second->ready == "True"
                            ? "it is Ready: its kubelet is posting status"
                            : "it is not Ready, but its containers may still be running"});
    return evidence;
}

bool has_no_path_to_master(const InstanceState& state) {
    const NodeState* master = state.node(state.masters.current);
    return master != nullptr && model::has_no_path(*master);
}

std::string advice_to_reach_master(const InstanceState& state) {
    return "use an account with pods/exec, or run this in a pod: " +
           Hint("failover", rules::replace_master_arguments(state.masters.current), "--via", "direct");
}

// For a master that responds to its replicas or Sentinels, but not to redisctl.
std::string advice_for_live_master(const InstanceState& state) {
    const NodeState* master = state.node(state.masters.current);
    const Error* error = master != nullptr ? master->error() : nullptr;
    if (error != nullptr && rules::is_only_unread(state, *master))
        return rules::advice_for_unread_master(*master, Hint::again("--via", "direct"));
    if (has_no_path_to_master(state)) return "the master is still serving; " + advice_to_reach_master(state);
    if (error != nullptr && error->reason == reasons::certificate) return error->hint;
    if (error != nullptr && error->reason == reasons::no_answer)
        return "the master replicates, but does not answer this machine\n"
               "if its clients are blocked too, it may be under CLIENT PAUSE ALL: wait until that ends, or stop the "
               "server and run this again\n"
               "otherwise, run redisctl from another machine";
    return "the master is up, and only this machine cannot reach it: run redisctl from another machine";
}

void check_signs_of_life(const InstanceState& state, Checks& out) {
    std::vector<std::string> alive;
    for (const Evidence& one : hear_evidence(state))
        if (one.says_dead == SaysDead::no) alive.push_back(fmt::format("{}: {}", one.witness, one.sentence));
    if (const std::optional<OpenLink> link = open_link(state); link && alive.empty())
        alive.push_back(fmt::format("{}: its link is up, and it last received data from the master {} s ago",
                                    link->replica, link->silent_for.count() / 1'000));
    const Error* reply = master_error_reply(state);
    Verdicts(out, "witness-alive", {}, "none", reply != nullptr ? reply->hint : advice_for_live_master(state))
        .block_if_any(alive, "none");
}

std::vector<std::string> witnesses_of_death(const InstanceState& state) {
    std::vector<std::string> witnesses;
    for (const Evidence& one : hear_evidence(state))
        if (one.says_dead == SaysDead::yes && one.witness != "redisctl") witnesses.push_back(one.witness);
    return witnesses;
}

// Returns whether it has added the check, which it does if neither redisctl nor a witness can try the master.
bool check_path_to_master(const InstanceState& state, Checks& out) {
    if (!has_no_path_to_master(state) || !witnesses_of_death(state).empty()) return false;
    const NodeState& master = *state.node(state.masters.current);
    const std::string hint =
        fmt::format("{}\nonly if Kubernetes node {} is powered off:", advice_to_reach_master(state), master.k8s_node);
    Verdicts(out, check_names::witness_path, master.name, "a failed connection to the master, not only to its kubelet",
             hint)
        .block(fmt::format("it may still be serving ({})", master.error()->cause));
    out.back().overridable = true;
    return true;
}

void judge_evidence(const InstanceState& state, Checks& out) {
    const NodeState* master = state.node(state.masters.current);
    Verdicts answers(out, "master-answers", state.masters.current, "no response",
                     "use a planned failover: " + Hint("failover"));
    if (is_master_emptied(state)) return answers.good_if(true, "it responds, but came back empty");
    if (state.masters.current.empty())
        answers.block(state.masters.why_unknown);
    else if (state.masters.lost_role)
        answers.good_if(true, lost_sentence(state));
    else if (master != nullptr && master->view && master->view->loading != true)
        answers.block(fmt::format("it responds as a {}", redis::role_name(master->view->role)));
    else
        answers.good_if(true, "the master is unreachable or is not serving clients");

    check_signs_of_life(state, out);
    if (refuses(out.back()) || check_path_to_master(state, out)) return;
    const std::vector<std::string> dead = witnesses_of_death(state);
    const Error* reply = master_error_reply(state);
    Verdicts(out, "witness-dead", {}, "at least one observer other than redisctl reports the master as down",
             reply != nullptr ? reply->hint + "\nor repeat this command after repl-timeout (60 s by default)"
                              : "add a replica of the master, or a Sentinel: --host HOST:PORT, --sentinel HOST:PORT")
        .good_if(!dead.empty(), join_or(dead, "none"));
}

void check_history(const InstanceState& state, const SwitchOptions& options, const std::string& target, Checks& out) {
    Verdicts history(out, "history", target, "same replication history as the master",
                     "choose the node whose data should be kept: --promote NODE");
    const NodeView* view = state.view_of(target);
    if (view == nullptr) return history.unknown("it does not respond");
    const NodeState* old = model::best_restarted_master(state);
    if (old != nullptr && old->name == state.masters.current) {
        history.hint("to keep that data: " + Hint("heal", "--keep", old->name));
        const std::string better = fmt::format("{} has better data ({})", old->name, model::describe_data(*old->view));
        // A few writes, which are saved to a file, do not justify a longer outage.
        const bool is_refused = options.promote.empty() && model::lacks_most_keys_of(*view, *old->view);
        return is_refused ? history.block(better) : history.warn(better);
    }
    const model::SurvivingHistory wanted = history_of(state);
    const bool is_best = !wanted.replid.empty() && view->replid == wanted.replid;
    if (is_best && model::has_replication_history(*view)) return history.good_if(true, view->replid.substr(0, 8));
    const bool is_chosen = is_best || options.promote == target || has_no_data(state);
    if (!is_chosen) return history.block(wanted.replid.empty() ? wanted.why_not : view->replid.substr(0, 8));
    history.hint("its data replaces that of all other nodes").warn(model::describe_data(*view));
}

// A replica that has restarted since no longer knows the link's age. An AOF has what it had then, but an RDB is older.
void check_link_age(const Pair& pair, Checks& out) {
    const SwitchOptions& options = pair.options;
    const NodeState& node = pair.target;
    if (!options.linked_since || !node.view) return;
    const int64_t limit =
        std::chrono::duration_cast<std::chrono::seconds>(SteadyClock::now() - *options.linked_since).count();
    Verdicts age(out, "target-link-age", pair.target_name,
                 fmt::format("connected to the master within the last {} s", limit),
                 "to promote the replica with its current data: " +
                     Hint("failover", rules::replace_master_arguments(pair.master_name())));
    if (node.view->link_up == true) return age.good_if(true, "up");
    const std::optional<int64_t> down = node.view->link_down_seconds;
    if (down >= 0) return age.good_if(*down <= limit, fmt::format("down for {} s", *down));
    const auto seen = options.linked_at.find(node.name);
    const bool has_loaded_aof = redis::flag_of(node.info, "aof_enabled") == true && redis::key_count(*node.view) > 0;
    if (seen == options.linked_at.end() || seen->second < *options.linked_since || !has_loaded_aof)
        return age.unknown("it has not connected to the master since it started");
    age.good_if(true, "connected before it restarted from its AOF");
}

// Without the master, its other replicas cannot be discovered, and one of them may have more data.
void check_other_replicas(const InstanceState& state, const SwitchOptions& options, const std::string& target,
                          Checks& out) {
    if (!options.one_host || is_master_emptied(state)) return;
    const std::vector<std::string> names = state.names();
    const bool others = std::ranges::any_of(
        names, [&](const std::string& name) { return name != target && name != state.masters.current; });
    Verdicts(out, "other-nodes", {}, "all replicas of the old master are known",
             "also specify the other replicas, or a Sentinel: --host HOST:PORT, --sentinel HOST:PORT")
        .good_if(others, others ? "other nodes are known"
                                : fmt::format("only {} is known, and other replicas may have more data", target));
}

// From the minority side of a partition, the master and its other replicas look dead.
void check_majority(const InstanceState& state, Checks& out) {
    const auto answering = static_cast<size_t>(
        std::ranges::count_if(state.nodes, [](const NodeState& node) { return node.view.has_value(); }));
    const size_t known = state.nodes.size() + (state.node(state.masters.current) == nullptr ? 1 : 0);
    // A majority of three or more Sentinels would elect a master on this side too.
    const auto reached =
        std::ranges::count_if(state.sentinels, [](const SentinelState& one) { return one.details.has_value(); });
    const bool has_sentinel_majority = std::ranges::any_of(state.sentinels, [&](const SentinelState& sentinel) {
        const int64_t all = sentinel.details ? sentinel.details->master.known_sentinels.value_or(0) + 1 : 0;
        return all >= 3 && 2 * reached > all;
    });
    // A stopped container cannot be on the other side, and the control plane has lost a failed worker too.
    const auto is_explained = [&](const NodeState& node) {
        if (node.view || node.pod.empty() || node.name == state.masters.current) return false;
        return node.not_running || node.worker.has_failed() || rules::is_stopped(state, node, *node.error());
    };
    const auto stopped = static_cast<size_t>(std::ranges::count_if(state.nodes, is_explained));
    if (2 * answering + stopped >= known || has_sentinel_majority) return;
    Verdicts(out, "other-nodes", {}, "at least half of the nodes respond",
             "this machine may be partitioned from a running master: try from another machine")
        .block(fmt::format("{} of {} respond", answering, known));
}

// An emergency failover lowers min-replicas-to-write if necessary, which the plan should show.
void check_min_replicas(const InstanceState& state, const std::string& target, const NodeState& node, Checks& out) {
    Verdicts replicas(
        out, "min-replicas", target, "at most the number of remaining replicas",
        "min-replicas-to-write is lowered before the promotion; otherwise the new master would refuse writes");
    const auto wanted = node.number("min-replicas-to-write");
    if (!wanted) return replicas.warn_unknown(why_no_setting(node, "min-replicas-to-write"));
    int64_t others = 0;
    for (size_t i = 0; i < state.nodes.size(); i++)
        others += state.nodes[i].view.has_value() && state.nodes[i].name != target &&
                  state.nodes[i].name != state.masters.current;
    replicas.warn_unless(*wanted <= others, fmt::format("{} required, {} remaining", *wanted, others));
}

// The pod is deleted first, and an unresponsive kubelet would never confirm the deletion.
void check_old_pod(const InstanceState& state, const SwitchOptions& options, Checks& out) {
    if (!options.delete_old_pod || is_master_emptied(state)) return;
    const auto i = state.index_of(state.masters.current);
    Verdicts machine(out, "old-pod", state.masters.current,
                     "the pod's Kubernetes node is Ready, so the pod can be deleted",
                     "make sure that the pod's Kubernetes node is powered off, then run: " +
                         Hint("failover", rules::replace_master_arguments(state.masters.current)));
    if (!i) return machine.good_if(true, "no pod with that name exists");
    const NodeState& place = state.nodes[*i];
    if (place.terminating)
        return machine.block(fmt::format("{} is being deleted, and its process may still run", place.pod));
    if (place.worker.has_failed()) return machine.block(model::describe_worker(place));
    if (place.pod.empty()) return machine.block("it has no pod");
    if (place.k8s_node.empty()) return machine.good_if(true, "it is not scheduled to a Kubernetes node");
    const auto found = state.kubernetes->k8s_nodes.find(place.k8s_node);
    if (found == state.kubernetes->k8s_nodes.end()) return machine.unknown("its Kubernetes node was not queried");
    // A namespaced account may not read Kubernetes nodes. The plan still waits until the pod is gone.
    if (!found->second && found->second.error().code == ErrorCode::forbidden)
        return machine.warn_unknown(found->second.error().message);
    if (!found->second) return machine.unknown(found->second.error());
    machine.good_if(found->second->ready == "True",
                    fmt::format("{} is Ready: {}", place.k8s_node,
                                found->second->ready.empty() ? "not reported" : found->second->ready));
}

}  // namespace

std::optional<OpenLink> open_link(const InstanceState& state) {
    std::optional<OpenLink> newest;
    for (size_t i = 0; i < state.nodes.size() && !state.masters.lost_role; i++) {
        const Result<NodeView>& view = state.nodes[i].view;
        if (!of_replica(state, i) || view->link_up != true || !view->last_io_seconds) continue;
        const OpenLink link{state.nodes[i].name, std::chrono::seconds(*view->last_io_seconds),
                            ping_due_after(state.nodes[i])};
        if (link.silent_for < link.limit && (!newest || link.silent_for < newest->silent_for)) newest = link;
    }
    return newest;
}

std::vector<Evidence> hear_evidence(const InstanceState& state) {
    if (state.masters.current.empty()) return {};
    std::vector<Evidence> evidence = {of_ourselves(state)};
    for (size_t i = 0; i < state.nodes.size(); i++)
        if (std::optional<Evidence> one = of_replica(state, i)) evidence.push_back(std::move(*one));
    for (const SentinelState& sentinel : state.sentinels) evidence.push_back(of_sentinel(state, sentinel));
    for (Evidence& one : of_kubernetes(state)) evidence.push_back(std::move(one));
    return evidence;
}

std::vector<Check> master_is_gone_checks(const InstanceState& state) {
    Checks checks;
    check_signs_of_life(state, checks);
    // A partition matters only if the replicas have lost a master that may be running on its other side.
    const NodeState* master = state.node(state.masters.current);
    const bool is_stopped = master != nullptr && !master->view && rules::is_stopped(state, *master, *master->error());
    if (is_stopped || state.has_master() || model::find_silent_master(state) != state.masters.current) return checks;
    const size_t before = checks.size();
    const bool has_no_path = check_path_to_master(state, checks);
    if (!has_no_path) check_majority(state, checks);
    if (checks.size() == before) return checks;
    // Only the emergency failover has --override.
    Check& refusal = checks.back();
    refusal.overridable = false;
    refusal.hint += has_no_path ? " " : "\nif the other nodes are down: ";
    refusal.hint += Hint("failover", rules::replace_master_arguments(state.masters.current));
    return checks;
}

Result<std::vector<Check>> emergency_checks(const InstanceState& state, const SwitchOptions& options,
                                            const std::string& target) {
    const NodeState nobody = absent_node();
    const NodeState* replica = state.node(target);
    const Pair pair{state, options, target, nobody, replica != nullptr ? *replica : nobody};
    Checks checks;
    judge_evidence(state, checks);
    check_history(state, options, target, checks);
    check_link_age(pair, checks);
    const bool has_old_data = pair.target.view && redis::key_count(*pair.target.view) > 0;
    if (!has_old_data && !has_no_data(state)) check_sync(target, pair.target, checks);
    check_loading("target-loading", target, pair.target, checks);
    check_priority(target, pair.target, checks);
    check_min_replicas(state, target, pair.target, checks);
    // A silent master may have persisted its data.
    const auto may_persist = [](const NodeState& node) { return model::persists(node) != false; };
    if (!may_persist(pair.target) && std::ranges::any_of(state.nodes, may_persist))
        Verdicts(checks, check_names::persistence, target, "an AOF or save points", Hint("doctor"))
            .warn(target + " saves nothing to disk, so its restart would erase the data");
    check_other_replicas(state, options, target, checks);
    check_majority(state, checks);
    if (state.nodes.size() > 2 || !state.sentinels.empty()) check_address(state, target, checks);
    check_commands(pair, checks, Mode::emergency);
    check_other_operations(state, checks);
    check_sentinels_in_emergency(state, options, target, checks);
    check_selection(state, checks);
    check_cluster_mode(state, checks);
    if (state.kubernetes) {
        check_old_pod(state, options, checks);
        check_services(pair, checks);
        check_reversals(pair, Mode::emergency, checks);
        check_probes(pair, checks);
        check_permissions(state.kubernetes->reviews, checks);
        check_credentials(state, checks);
    }
    // The lock still excludes other operations, and Sentinels that are not visible must not prolong an outage.
    for (Check& check : checks)
        if (check.verdict == Verdict::unknown && has_trait(check, CheckTrait::needs_clients))
            check.verdict = Verdict::warn;
    std::vector<std::string_view> names = overridable_checks();
    names.emplace_back(check_names::witness_path);
    // As a last resort, a replica with priority 0 is better than no master.
    names.push_back(check_names::target_priority);
    for (Check& check : checks)
        if (check.name == names.back()) check.overridable = true;
    TRY(apply_overrides(checks, options.overrides, names));
    return checks;
}

}  // namespace redisctl::failover
