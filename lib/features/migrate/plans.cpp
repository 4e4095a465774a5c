#include "migrate/plans.h"

#include "changes/plan/steps.h"
#include "migrate/checks.h"
#include "migrate/inherited.h"
#include "migrate/led_systems.h"
#include "migrate/services.h"
#include "migrate/temporary_settings.h"
#include "migrate/watchers.h"
#include "promotion/master_address.h"
#include "promotion/switch_input.h"
#include "redis/node_view.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace redisctl::migrate {

namespace {

using namespace failover;

constexpr int64_t reached_in_ms = 10'000;

// A detached replica keeps the replicated data, which is unwanted. This script deletes it only if the node has no data
// of its own: it was a replica until now, and its offset has advanced at most by the start of this transaction (MULTI,
// SELECT). A node that was promoted earlier and has accepted a write keeps its data. So does one that never synced, and
// still has the replication ID `own`.
constexpr const char* empty_a_copy =
    "local i = redis.call('INFO', 'replication') "
    "local now = tonumber(string.match(i, 'master_repl_offset:(%d+)')) "
    "local since = tonumber(string.match(i, 'second_repl_offset:(%-?%d+)')) "
    "if since < 0 or now - since >= 38 or string.find(i, ARGV[1], 1, true) then return 'KEPT' end "
    "return redis.call('FLUSHALL', 'ASYNC')";

std::vector<Words> leave_and_empty(const std::string& own) {
    return {{"MULTI"}, {"REPLICAOF", "NO", "ONE"}, {"EVAL", empty_a_copy, "0", own}, {"EXEC"}};
}

// A pod's configuration file is regenerated at each start.
bool has_file(const InstanceState& state, const std::string& node) {
    const redis::NodeView* view = state.view_of(node);
    return view != nullptr && !view->config_file.empty() && node_named(state, node).pod.empty();
}

// Without CONFIG REWRITE, a restarted node returns to the role in its configuration file.
void add_persist(Plan& plan, const InstanceState& state, const std::vector<std::string>& nodes) {
    Send send;
    for (const std::string& node : nodes)
        if (has_file(state, node)) send.to.push_back({node, {{"CONFIG", "REWRITE"}}});
    if (send.to.empty()) return;
    add_step(plan, "persist", "Save the roles in the configuration files, so that a restart keeps them.", "",
             std::move(send))
        .essential = false;
}

void add_giving_back(Plan& plan, const InstanceState& state, const Sides& sides, const History& history,
                     const std::vector<LogInAs>& own_logins) {
    for (const LogInAs& login : own_logins)
        add_step(plan, "own-login-" + login.node, fmt::format("Restore the masterauth of {}.", login.node), login.node,
                 login)
            .essential = false;
    // Remove the second password only if this migration added it.
    if (!history.steps("second-password").empty()) add_one_password(plan, side_of(state, sides.target), sides.source);
    for (const std::string& top : {sides.source, sides.target}) add_own_settings(plan, state, history, top);
    add_no_own_selectors(plan, state);
}

// Sentinels and operators attach every known replica to the new master, including the other instance's. This step
// reattaches to `lead` those of its replicas that follow `other_lead`. It must succeed before the instances are
// detached, because `other_lead` gets no more writes after that.
void add_own_replicas(Plan& plan, const InstanceState& state, const std::string& lead, const std::string& other_lead,
                      bool before_parting) {
    const net::HostPort address = address_to_follow(state, lead).direct;
    Send send;
    std::vector<Condition> follow;
    // The operator can point the replicas at `other_lead` after they were observed. It would not bring them back,
    // because it ignores a master_host that is not an IP address (redis-operator service/redis/client.go GetSlaveOf).
    const bool may_move_meanwhile = !before_parting && is_led(state, lead);
    for (const std::string& name : replicas_of(state, lead)) {
        const NodeState& replica = state.nodes[*state.index_of(name)];
        const bool needs_reattaching = replica.master_node == other_lead || (may_move_meanwhile && replica.view);
        if (!needs_reattaching) continue;
        send.to.push_back({name, {replicaof(address.host, address.port)}});
        follow.emplace_back(FollowsAddress{name, address.host, address.port});
    }
    if (send.to.empty()) return;
    Step& step = add_step(plan, before_parting ? "keep-replicas" : "own-replicas",
                          fmt::format("Reattach the original replicas to {}.", lead), "", std::move(send));
    step.after = std::move(follow);
    step.essential = before_parting;
}

// Prepares the new instance to replicate from the source.
void add_preparing(Plan& plan, const InstanceState& state, const Sides& sides, const StartOptions& options) {
    const std::string &source = sides.source, &target = sides.target;
    const std::vector<Monitor> watchers = watchers_of(state, target);
    add_unwatching(plan, watchers);
    if (!watchers.empty())
        plan.notes.push_back(
            fmt::format("the new instance's Sentinels will resume monitoring {} after the switch", target));
    // With a relay, the source's Sentinels do not discover the target.
    const Result<model::Connections>& connections = state.node(source)->connections;
    if (!options.relay_address &&
        (!watchers_of(state, source).empty() || (connections && !connections->sentinels.empty()))) {
        if (options.second_password) add_second_password(plan, side_of(state, target), source);
        add_barring(plan, state, target);
    }
    add_masterauth_change(plan, options.masterauth_change, target, source);
    if (options.other_password && is_led(state, target))
        add_followers_login(plan, replicas_of(state, target), source, target);
    add_replication_tls(plan, state, target, options.over_tls && !options.relay_address);
    add_users(plan, state, sides, options.users, options.dropped_rules);
    if (options.copy_settings) add_client_settings(plan, state, sides);
}

// Starts a plan that detaches the instances without a switch: `master` keeps accepting the writes.
Plan begin_parting(const InstanceState& state, std::string command, const std::string& master) {
    Plan plan = begin_plan(state, std::move(command), master);
    plan.master = std::exchange(plan.to, "");
    plan.loss_bound = 0;
    return plan;
}

}  // namespace

Plan plan_start(const InstanceState& state, const Sides& sides, const StartOptions& options) {
    const std::string &source = sides.source, &target = sides.target;
    Plan plan = begin_plan(state, start_command, source);
    plan.replica = target;
    plan.loss_bound = 0;
    plan.notes.push_back(fmt::format("clients are not affected: {} continues to accept all writes", source));
    const net::HostPort own = options.relay_address.value_or(address_to_follow(state, source).direct),
                        address = options.copied_through.value_or(own);
    const OperatorSteps led(state, target);
    led.hold_off_all(plan);
    led.lead(plan, own, source);
    add_preparing(plan, state, sides, options);
    if (options.relay_address) {
        plan.addresses[source].push_back(net::to_string(address));
        plan.notes.push_back(
            "redisctl relays the replication traffic: while the relay is stopped, the replica falls behind");
    } else if (node_named(state, source).pod.empty() != node_named(state, target).pod.empty()) {
        plan.notes.push_back("replication must work in both directions; if the host cannot reach pod IPs: " +
                             sides.line("relay"));
    }
    std::vector<Words> words;
    // Reset the count of rejected commands, so that it covers only this migration.
    if (refused_commands(state.node(target)->info).value_or(0) != 0) words.push_back({"CONFIG", "RESETSTAT"});
    words.push_back(replicaof(address.host, address.port));
    Step& attach = add_step(plan, "attach", fmt::format("Make {} a replica of {}.", target, source), target,
                            send_to(target, std::move(words)));
    attach.before = {SameProcess{source, state.view_of(source)->run_id}, RoleIs{source, "master"},
                     SameProcess{target, state.view_of(target)->run_id}, RoleIs{target, "master"}};
    attach.already = attach.after = {FollowsAddress{target, address.host, address.port}};
    attach.undo = {send_to(target, leave_and_empty(state.view_of(target)->replid))};
    if (auto forget = options.relay_address ? std::nullopt : forget_replicas(watchers_of(state, source)))
        attach.undo.emplace_back(std::move(*forget));
    attach.undone = {RoleIs{target, "master"}};

    if (options.copied_through) {
        plan.addresses[source].push_back(net::to_string(address));
        plan.notes.push_back("redisctl converts the RDB and must keep running until the full resync is complete");
        add_step(plan, "copied", fmt::format("Wait until {} is fully synced.", target), target, AwaitFullSync{target});
        Step& direct = add_step(plan, "follow", fmt::format("Make {} replicate directly from {}.", target, source),
                                target, send_to(target, {replicaof(own.host, own.port)}));
        direct.after = {Follows{target, source}};
        direct.timeout_ms = reached_in_ms;
    }
    Step& reached =
        add_step(plan, "reached", fmt::format("Wait until {} is connected to {}.", target, source), target, Wait{});
    reached.after = {ListedBy{target, source}};
    reached.timeout_ms = reached_in_ms;
    led.let_in(plan);
    add_persist(plan, state, side_of(state, target));
    // The first step is undone last. Rewrite the files there, so that none keeps a temporary setting.
    if (plan.steps.back().id == "persist") plan.steps.front().undo.push_back(plan.steps.back().action);
    return plan;
}

Plan plan_cancel(const InstanceState& state, const Sides& sides, const History& history,
                 const std::vector<LogInAs>& own_logins) {
    const std::string &source = sides.source, &target = sides.target;
    Plan plan = begin_parting(state, cancel_command, source);
    const SentinelGroups groups = sentinel_groups_of(state, history);
    const OperatorSteps led(state, target);
    add_own_replicas(plan, state, source, target, true);
    led.hold_off_master(plan);
    Step& detach = add_step(
        plan, "detach", fmt::format("Make {} a master again, and delete its copy of the data of {}.", target, source),
        target, send_to(target, leave_and_empty("no history")));
    detach.before = {Follows{target, source, false}};
    detach.already = detach.after = {RoleIs{target, "master"}};
    detach.commits = true;
    detach.achieved = fmt::format("{} is detached; {} remains the master", target, source);
    add_own_replicas(plan, state, target, source, false);
    if (!sides.relay_address)
        add_forgetting(plan, groups.old_ones, target + ", which they would otherwise turn back into a replica",
                       plan.addresses[target]);
    add_watching(plan, groups.new_ones);
    add_giving_back(plan, state, sides, history, own_logins);
    add_disinheriting(plan, history);
    led.set_free(plan);
    led.let_in(plan);
    // Only a switch has rewritten the old instance's configuration files.
    add_persist(plan, state, history.steps("", switch_command).empty() ? side_of(state, target) : state.names());
    return plan;
}

Plan plan_finish(const InstanceState& state, const Sides& sides, const History& history,
                 const std::vector<LogInAs>& own_logins) {
    const std::string &source = sides.source, &target = sides.target;
    Plan plan = begin_parting(state, finish_command, target);
    const net::HostPort address = sides.relay_address.value_or(address_to_follow(state, target).direct);
    SentinelGroups groups = sentinel_groups_of(state, history);
    // Include Sentinels that monitor the old master again after a restart: they would fail it over.
    std::ranges::move(watchers_of(state, source), std::back_inserter(groups.old_ones));
    if (!groups.old_ones.empty() && groups.new_ones.empty())
        plan.notes.push_back(
            fmt::format("no Sentinel will monitor {0}; on each new Sentinel run: SENTINEL MONITOR {1} {2} {3} QUORUM",
                        target, groups.old_ones.front().master, address.host, address.port));
    plan.notes.push_back(fmt::format("this cannot be undone: {} stops replicating from {}", source, target));
    add_own_replicas(plan, state, target, source, true);
    const net::HostPort unused_address = unused_address_of(state, source);
    OperatorSteps(state, source).detach(plan, unused_address);
    add_unwatching(plan, groups.old_ones);
    Step& release =
        add_step(plan, "let-go",
                 fmt::format("Detach {} from {} by pointing it at an unused address, so that it stays read-only.",
                             source, target),
                 source, send_to(source, {replicaof(unused_address.host, unused_address.port)}));
    release.before = {RoleIs{target, "master"}};
    release.after = {FollowsAddress{source, unused_address.host, unused_address.port}};
    if (sides.stage == Stage::moved) {
        release.before.emplace_back(RoleIs{source, "replica"});
        release.undo = {send_to(source, {replicaof(address.host, address.port)})};
        release.undone = {Follows{source, target, false}};
    }
    release.achieved = fmt::format("{} is independent; {} is read-only and can be shut down", target, source);
    if (!is_led(state, source)) add_own_replicas(plan, state, source, target, false);
    add_watching(plan, groups.new_ones);
    if (!sides.relay_address) add_forgetting(plan, groups.new_ones, "the old instance", plan.addresses[source]);
    add_giving_back(plan, state, sides, history, own_logins);
    add_persist(plan, state, state.names());
    return plan;
}

}  // namespace redisctl::migrate
