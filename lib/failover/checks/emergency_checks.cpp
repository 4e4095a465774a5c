#include "failover/checks/emergency_checks.h"

#include "base/reasons.h"
#include "failover/candidates.h"
#include "failover/checks/check_names.h"
#include "failover/checks/pre_checks.h"
#include "failover/checks/pre_checks_parts.h"
#include "redis/keyspace.h"
#include "topology/emergency_findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace redisctl::failover {

namespace {

using redis::NodeView;
using redis::Role;

// A living master is heard this often at least: it acknowledges nothing to its replicas, but sends them what is
// written, and a PING every repl-ping-replica-period, 10 s where nobody changed it. So silence beyond it proves
// nothing, and having heard it just now everything.
constexpr int64_t just_now = 2;

// It speaks, but cannot serve: nobody can tell whether it ever will.
bool speaks_only(const Error& error) {
    return error.reason == reasons::busy || error.reason == reasons::loading || error.reason == reasons::max_clients;
}

bool speaks(const Error& error) {
    return error.code == ErrorCode::server || error.code == ErrorCode::unauthenticated ||
           error.code == ErrorCode::forbidden || error.code == ErrorCode::protocol;
}

// The error with which the master replies to every command; nullptr if it serves, or is silent.
const Error* master_error_reply(const Facts& facts) {
    const NodeFacts* master = facts.find(facts.master);
    const bool replies = master != nullptr && !master->view && master->view.error().code == ErrorCode::server;
    return replies ? &master->view.error() : nullptr;
}

// A pod that is being deleted is none of the instance any more, and its server may still serve.
std::string leaving(const Facts& facts) {
    if (!facts.kubernetes || facts.kubernetes->terminating.empty() || facts.find(facts.master)) return {};
    return fmt::format("; {} is being deleted", fmt::join(facts.kubernetes->terminating, ", "));
}

// Whose process lives, and serves nobody any more.
std::string lost_sentence(const Facts& facts) {
    const NodeView& view = *facts.view_of(facts.master);
    return fmt::format("{} was restarted as a replica of {}:{}, and no other node became the master", facts.master,
                       view.master_host, view.master_port.value_or(0));
}

Evidence of_ourselves(const Facts& facts) {
    const NodeFacts* master = facts.find(facts.master);
    const auto say = [](SaysDead says, std::string sentence) {
        return Evidence{"redisctl", says, std::move(sentence)};
    };
    if (master == nullptr)
        return say(SaysDead::yes,
                   facts.instance.ns.empty()
                       ? fmt::format("{} was not queried: none of the given hosts has this address", facts.master)
                       : fmt::format("no pod of {} has the address {}{}", facts.instance.full_name(), facts.master,
                                     leaving(facts)));
    if (!master->view) {
        const Error& error = master->view.error();
        if (error.code == ErrorCode::forbidden && error.reason != reasons::noperm && error.reason != reasons::denied)
            return say(SaysDead::unknown, fmt::format("{} could not be queried: {}", facts.master, error.message));
        if (speaks_only(error))
            return say(SaysDead::unknown,
                       fmt::format("{} responds but does not serve clients: {}", facts.master, error.message));
        if (speaks(error)) return say(SaysDead::no, fmt::format("{} responds: {}", facts.master, error.message));
        return say(SaysDead::yes, fmt::format("{} does not respond: {}", facts.master, error.message));
    }
    if (facts.lost_role) return say(SaysDead::yes, lost_sentence(facts));
    if (master->view->loading == true)
        return say(SaysDead::unknown, fmt::format("{} is loading its data", facts.master));
    return say(SaysDead::no, fmt::format("{} responds as a {}", facts.master, redis::role_name(master->view->role)));
}

// The master cannot be asked for its period, so the replica's stands for it. Both clocks count whole seconds.
Millis ping_due_after(const NodeFacts& replica) {
    constexpr int64_t default_ping_period = 10;
    return std::chrono::seconds(setting_count(replica, "repl-ping-replica-period").value_or(default_ping_period) + 2);
}

std::optional<Evidence> of_replica(const Facts& facts, size_t i) {
    const Result<NodeView>& view = facts.nodes[i].view;
    const std::string &name = facts.instance.nodes[i].name, &followed = facts.picture.nodes[i].master_node;
    if (!view || view->role != Role::replica || name == facts.master) return std::nullopt;
    if (!followed.empty() && followed != facts.master) return std::nullopt;
    // In a circle of replicas the links stay up.
    if (facts.lost_role && view->link_up == true) return Evidence{name, SaysDead::yes, "it replicates from a replica"};
    if (view->link_up == false)
        return Evidence{name, SaysDead::yes,
                        view->link_down_seconds
                            ? fmt::format("its link to the master has been down for {} s", *view->link_down_seconds)
                            : "its link to the master is down"};
    if (view->link_up == true && view->last_io_seconds && *view->last_io_seconds <= just_now)
        return Evidence{
            name, SaysDead::no,
            fmt::format("its link is up, and it last received data from the master {} s ago", *view->last_io_seconds)};
    // The link itself stays up until repl-timeout. A master that replies BUSY sends no pings either, but is not dead.
    const bool missed_ping = view->link_up == true && master_error_reply(facts) == nullptr &&
                             std::chrono::seconds(view->last_io_seconds.value_or(0)) >= ping_due_after(facts.nodes[i]);
    return Evidence{name, missed_ping ? SaysDead::yes : SaysDead::unknown,
                    view->link_up == true && view->last_io_seconds
                        ? fmt::format("its link is up, but it has received nothing from the master for {} s",
                                      *view->last_io_seconds)
                        : "it does not report when it last received data from the master"};
}

Evidence of_sentinel(const Facts& facts, const topology::SentinelPicture& sentinel) {
    const auto say = [&](SaysDead says, std::string sentence) {
        return Evidence{sentinel.name, says, std::move(sentence)};
    };
    if (sentinel.error) return say(SaysDead::unknown, sentinel.error->message);
    if (!sentinel.master) return say(SaysDead::unknown, "it is not monitoring this instance's master");
    if (!sentinel.master_node.empty() && sentinel.master_node != facts.master)
        return say(SaysDead::unknown, fmt::format("it reports {} as the master", sentinel.master_node));
    const std::string& flags = sentinel.master->flags;
    if (flags.find("_down") != flags.npos) return say(SaysDead::yes, fmt::format("it reports the flags {}", flags));
    if (facts.lost_role)
        return say(SaysDead::unknown,
                   fmt::format("it can reach the node, but the node is not a master (flags: {})", flags));
    if (const NodeView* master = facts.view_of(facts.master); master != nullptr && master->loading == true)
        return say(SaysDead::unknown, "it treats LOADING as a valid reply");
    if (redis::has_flag(flags, "disconnected"))
        return say(SaysDead::unknown, fmt::format("it reports the flags {}", flags));
    // In tilt it calls nobody down, whatever it hears.
    const std::optional<int64_t> silent = sentinel.master->ping_age_ms;
    if (silent && *silent >= 1'000 * (just_now + 1))
        return say(SaysDead::unknown,
                   fmt::format("it reports the flags {}, but has had no response from the master for {} s", flags,
                               *silent / 1'000));
    return say(SaysDead::no, fmt::format("it reports no problem (flags: {})", flags));
}

// What Kubernetes tells is as old as the kubelet's last report: it can say that a pod is gone, never that it lives.
std::vector<Evidence> of_kubernetes(const Facts& facts) {
    std::vector<Evidence> evidence;
    const auto i = facts.index_of(facts.master);
    if (!facts.kubernetes || !i) return evidence;
    const fleet::Node& place = facts.instance.nodes[*i];
    if (const kube::Pod* pod = kube::pod_named(facts.instance.pods, place.pod)) {
        const std::string state = fmt::format("{}{}", pod->phase, pod->ready ? " and Ready" : ", not Ready");
        // Unknown is what the API server says of a machine that it does not hear either.
        const bool gone = pod->phase != "Unknown" && (place.not_running.has_value() || pod->phase != "Running");
        evidence.push_back({"pod/" + place.pod, gone ? SaysDead::yes : SaysDead::unknown,
                            gone && place.not_running ? place.not_running->message
                                                      : fmt::format("its last reported state is {}", state)});
    }
    const auto machine = facts.kubernetes->k8s_nodes.find(place.k8s_node);
    if (machine == facts.kubernetes->k8s_nodes.end()) return evidence;
    const std::string witness = "k8s-node/" + place.k8s_node;
    evidence.push_back({witness, SaysDead::unknown,
                        !machine->second ? machine->second.error().message
                        : machine->second->ready == "True"
                            ? "it is Ready: its kubelet is posting status"
                            : "it is not Ready, but its containers may still be running"});
    return evidence;
}

void judge_evidence(const Facts& facts, Checks& out) {
    const NodeFacts* master = facts.find(facts.master);
    Verdicts answers(out, "master-answers", facts.master, "no response",
                     "use a planned failover: " + Hint("switchover"));
    if (is_master_emptied(facts)) return answers.good_if(true, "it responds, but came back empty");
    if (facts.master.empty())
        answers.block(facts.why_no_master);
    else if (facts.lost_role)
        answers.good_if(true, lost_sentence(facts));
    else if (master != nullptr && master->view && master->view->loading != true)
        answers.block(fmt::format("it responds as a {}", redis::role_name(master->view->role)));
    else
        answers.good_if(true, "the master is unreachable or is not serving clients");

    std::vector<std::string> alive, dead;
    for (const Evidence& one : hear_evidence(facts)) {
        if (one.says_dead == SaysDead::no) alive.push_back(fmt::format("{}: {}", one.witness, one.sentence));
        if (one.says_dead == SaysDead::yes && one.witness != "redisctl") dead.push_back(one.witness);
    }
    if (const std::optional<OpenLink> link = open_link(facts); link && alive.empty())
        alive.push_back(fmt::format("{}: its link is up, and it last received data from the master {} s ago",
                                    link->replica, link->silent_for.count() / 1'000));
    const Error* reply = master_error_reply(facts);
    Verdicts(out, "witness-alive", {}, "none",
             reply != nullptr ? reply->hint
             : leaving(facts).empty()
                 ? "the master is up, and only this machine cannot reach it: run redisctl from another machine"
                 : "the master's pod is being deleted and still serves clients: wait until it is gone")
        .block_if_any(alive, "none");
    if (!alive.empty()) return;
    Verdicts(out, "witness-dead", {}, "at least one observer other than redisctl reports the master as down",
             reply != nullptr ? reply->hint + "\nor repeat this command after repl-timeout (60 s by default)"
                              : "add a replica of the master, or a Sentinel: --host HOST:PORT, --sentinel HOST:PORT")
        .good_if(!dead.empty(), join_or(dead, "none"));
}

void check_history(const Facts& facts, const SwitchOptions& options, const std::string& target, Checks& out) {
    Verdicts history(out, "history", target, "same replication history as the master",
                     "choose the node whose data should be kept: --promote NODE");
    const NodeView* view = facts.view_of(target);
    if (view == nullptr) return history.unknown("it does not respond");
    const topology::SurvivingHistory wanted = history_of(facts);
    const bool is_best = !wanted.replid.empty() && view->replid == wanted.replid;
    if (is_best && topology::has_replication_history(*view)) return history.good_if(true, view->replid.substr(0, 8));
    const bool is_chosen = is_best || options.promote == target || has_no_data(facts);
    if (!is_chosen) return history.block(wanted.replid.empty() ? wanted.why_not : view->replid.substr(0, 8));
    history.hint("its data replaces that of all other nodes").warn(topology::describe_data(*view));
}

// A replica that was restarted since does not know it any more, and has what was last saved.
void check_link_age(const Pair& pair, Checks& out) {
    const SwitchOptions& options = pair.options;
    const NodeFacts& node = pair.target;
    if (!options.linked_since || !node.view) return;
    const int64_t limit =
        std::chrono::duration_cast<std::chrono::seconds>(SteadyClock::now() - *options.linked_since).count();
    Verdicts age(out, "target-link-age", pair.target_name,
                 fmt::format("connected to the master within the last {} s", limit),
                 "to promote the replica with its current data: " +
                     Hint("failover", topology::replace_master_arguments(pair.master_name())));
    if (node.view->link_up == true) return age.good_if(true, "up");
    const std::optional<int64_t> down = node.view->link_down_seconds;
    if (!down || *down < 0) return age.unknown("it has not connected to the master since it started");
    age.good_if(*down <= limit, fmt::format("down for {} s", *down));
}

// A dead master lists nobody, and a replica does not know the others: one of them may have more.
void check_other_replicas(const Facts& facts, const SwitchOptions& options, const std::string& target, Checks& out) {
    if (!options.one_host || is_master_emptied(facts)) return;
    const std::vector<std::string> names = facts.names();
    const bool others =
        std::ranges::any_of(names, [&](const std::string& name) { return name != target && name != facts.master; });
    Verdicts(out, "other-nodes", {}, "all replicas of the old master are known",
             "also specify the other replicas, or a Sentinel: --host HOST:PORT, --sentinel HOST:PORT")
        .good_if(others, others ? "other nodes are known"
                                : fmt::format("only {} is known, and other replicas may have more data", target));
}

// From the minority side of a partition, the master and its other replicas look dead.
void check_majority(const Facts& facts, Checks& out) {
    const auto answering = static_cast<size_t>(
        std::ranges::count_if(facts.nodes, [](const NodeFacts& node) { return node.view.has_value(); }));
    const size_t known = facts.nodes.size() + (facts.find(facts.master) == nullptr ? 1 : 0);
    // A majority of three or more Sentinels would elect a master on this side too.
    const auto reached =
        std::ranges::count_if(facts.sentinels, [](const SentinelFacts& one) { return one.word.has_value(); });
    const bool has_sentinel_majority = std::ranges::any_of(facts.sentinels, [&](const SentinelFacts& sentinel) {
        const int64_t all = sentinel.word ? sentinel.word->master.known_sentinels.value_or(0) + 1 : 0;
        return all >= 3 && 2 * reached > all;
    });
    if (2 * answering >= known || has_sentinel_majority) return;
    Verdicts(out, "other-nodes", {}, "at least half of the nodes respond",
             "this machine may be partitioned from a running master: try from another machine")
        .block(fmt::format("{} of {} respond", answering, known));
}

// An emergency sets it lower where it has to; who reads the plan should know.
void check_min_replicas(const Facts& facts, const std::string& target, const NodeFacts& node, Checks& out) {
    Verdicts replicas(
        out, "min-replicas", target, "at most the number of remaining replicas",
        "min-replicas-to-write is lowered before the promotion; otherwise the new master would refuse writes");
    const auto wanted = setting_count(node, "min-replicas-to-write");
    if (!wanted) return replicas.warn(fmt::format("unknown: {}", why_no_setting(node, "min-replicas-to-write")));
    int64_t others = 0;
    for (size_t i = 0; i < facts.nodes.size(); i++)
        others += facts.nodes[i].view.has_value() && facts.instance.nodes[i].name != target &&
                  facts.instance.nodes[i].name != facts.master;
    replicas.warn_unless(*wanted <= others, fmt::format("{} required, {} remaining", *wanted, others));
}

// The pod is deleted first: where its kubelet is silent nobody would ever say that it is gone.
void check_old_pod(const Facts& facts, const SwitchOptions& options, Checks& out) {
    if (!options.delete_old_pod || is_master_emptied(facts)) return;
    const auto i = facts.index_of(facts.master);
    Verdicts machine(out, "old-pod", facts.master, "the pod's Kubernetes node is Ready, so the pod can be deleted",
                     "make sure that the pod's Kubernetes node is powered off, then run: " +
                         Hint("failover", topology::replace_master_arguments(facts.master)));
    if (!i) {
        const std::vector<std::string>& leaving = facts.kubernetes->terminating;
        return machine.good_if(leaving.empty(), leaving.empty()
                                                    ? "no pod with that name exists"
                                                    : fmt::format("{} is being deleted, and its process may still run",
                                                                  fmt::join(leaving, ", ")));
    }
    const fleet::Node& place = facts.instance.nodes[*i];
    if (place.pod.empty()) return machine.block("it has no pod");
    if (place.k8s_node.empty()) return machine.good_if(true, "it is not scheduled to a Kubernetes node");
    const auto found = facts.kubernetes->k8s_nodes.find(place.k8s_node);
    if (found == facts.kubernetes->k8s_nodes.end()) return machine.unknown("its Kubernetes node was not queried");
    // A namespace's own account may not read it; that the pod is gone is waited for all the same.
    if (!found->second && found->second.error().code == ErrorCode::forbidden)
        return machine.warn(fmt::format("unknown: {}", found->second.error().message));
    if (!found->second) return machine.unknown(found->second.error());
    machine.good_if(found->second->ready == "True",
                    fmt::format("{} is Ready: {}", place.k8s_node,
                                found->second->ready.empty() ? "not reported" : found->second->ready));
}

}  // namespace

std::optional<OpenLink> open_link(const Facts& facts) {
    std::optional<OpenLink> newest;
    for (size_t i = 0; i < facts.nodes.size() && !facts.lost_role; i++) {
        const Result<NodeView>& view = facts.nodes[i].view;
        if (!of_replica(facts, i) || view->link_up != true || !view->last_io_seconds) continue;
        const OpenLink link{facts.instance.nodes[i].name, std::chrono::seconds(*view->last_io_seconds),
                            ping_due_after(facts.nodes[i])};
        if (link.silent_for < link.limit && (!newest || link.silent_for < newest->silent_for)) newest = link;
    }
    return newest;
}

std::vector<Evidence> hear_evidence(const Facts& facts) {
    if (facts.master.empty()) return {};
    std::vector<Evidence> evidence = {of_ourselves(facts)};
    for (size_t i = 0; i < facts.nodes.size(); i++)
        if (std::optional<Evidence> one = of_replica(facts, i)) evidence.push_back(std::move(*one));
    for (const topology::SentinelPicture& sentinel : facts.picture.sentinels)
        evidence.push_back(of_sentinel(facts, sentinel));
    for (Evidence& one : of_kubernetes(facts)) evidence.push_back(std::move(one));
    return evidence;
}

Result<std::vector<Check>> emergency_checks(const Facts& facts, const SwitchOptions& options,
                                            const std::string& target) {
    const NodeFacts nobody = absent_node();
    const NodeFacts* replica = facts.find(target);
    const Pair pair{facts, options, target, nobody, replica != nullptr ? *replica : nobody};
    Checks checks;
    judge_evidence(facts, checks);
    check_history(facts, options, target, checks);
    check_link_age(pair, checks);
    const bool has_old_data = pair.target.view && redis::key_count(*pair.target.view) > 0;
    if (!has_old_data && !has_no_data(facts)) check_sync(target, pair.target, checks);
    check_loading("target-loading", target, pair.target, checks);
    check_priority(target, pair.target, checks);
    check_min_replicas(facts, target, pair.target, checks);
    check_other_replicas(facts, options, target, checks);
    check_majority(facts, checks);
    if (facts.nodes.size() > 2 || !facts.sentinels.empty()) check_address(facts, target, checks);
    check_commands(pair, checks, Mode::emergency);
    check_other_operations(facts, checks);
    check_sentinels_in_emergency(facts, options, target, checks);
    check_selection(facts.picture, checks);
    check_cluster_mode(facts, checks);
    if (facts.kubernetes) {
        check_old_pod(facts, options, checks);
        check_services(pair, checks);
        check_probes(pair, checks);
        check_permissions(facts.kubernetes->reviews, checks);
        check_credentials(facts, checks);
    }
    // The lock still excludes other operations, and Sentinels that are not visible must not prolong an outage.
    for (Check& check : checks)
        if (check.verdict == Verdict::unknown && needs_client_list(check)) check.verdict = Verdict::warn;
    std::vector<std::string_view> names = overridable_checks();
    // Where nobody else is left, one that was never to be the master is better than none.
    names.push_back(check_names::target_priority);
    for (Check& check : checks)
        if (check.name == names.back()) check.overridable = true;
    TRY(apply_overrides(checks, options.overrides, names));
    return checks;
}

}  // namespace redisctl::failover
