#include "migrate/plans.h"

#include "failover/engine_choice.h"
#include "failover/planner.h"
#include "failover/switch_input.h"
#include "migrate/checks.h"
#include "migrate/led_systems.h"
#include "migrate/watchers.h"
#include "operations/steps.h"
#include "redis/node_view.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace redisctl::migrate {

namespace {

using namespace failover;

constexpr int64_t reached_in_ms = 10'000;

// A replica that leaves its master keeps the copy, which nobody asked for. It is deleted only while it is nothing else:
// its history was another's until now, and behind that stands at most what begins this transaction (MULTI, SELECT). A
// node that was promoted before, and has taken a write since, keeps everything; so does one that has never got as far
// as a copy, and still has the history `own`.
constexpr const char* empty_a_copy =
    "local i = redis.call('INFO', 'replication') "
    "local now = tonumber(string.match(i, 'master_repl_offset:(%d+)')) "
    "local since = tonumber(string.match(i, 'second_repl_offset:(%-?%d+)')) "
    "if since < 0 or now - since >= 38 or string.find(i, ARGV[1], 1, true) then return 'KEPT' end "
    "return redis.call('FLUSHALL')";

std::vector<Words> leave_and_empty(const std::string& own) {
    return {{"MULTI"}, {"REPLICAOF", "NO", "ONE"}, {"EVAL", empty_a_copy, "0", own}, {"EXEC"}};
}

// A pod's file is written anew at each start.
bool has_file(const Facts& facts, const std::string& node) {
    const redis::NodeView* view = facts.view_of(node);
    return view != nullptr && !view->config_file.empty() && facts.instance.nodes[*facts.index_of(node)].pod.empty();
}

// A restart goes back to the role that the file gives.
void add_persist(Plan& plan, const Facts& facts, const std::vector<std::string>& nodes) {
    Send send;
    for (const std::string& node : nodes)
        if (has_file(facts, node)) send.to.push_back({node, {{"CONFIG", "REWRITE"}}});
    if (send.to.empty()) return;
    add_step(plan, "persist", "Save the roles in the configuration files, so that a restart keeps them.", "",
             std::move(send))
        .essential = false;
}

void add_giving_back(Plan& plan, std::vector<Action> back) {
    for (Action& action : back) {
        const auto* login = std::get_if<LogInAs>(&action);
        const std::string node = login ? login->node : std::get<Send>(action).to.front().node;
        add_step(plan, (login ? "own-login-" : "own-tls-") + node,
                 fmt::format("Give {} its own {} back.", node, login ? "masterauth" : replicate_over_tls), node,
                 std::move(action))
            .essential = false;
    }
}

// Sentinels and operators make every replica that they know follow the new master, also those of the other system.
// `lead` gets those of its own system back that follow `other_lead`. It has to succeed before a
// parting, behind which that one gets no more writes.
void add_own_replicas(Plan& plan, const Facts& facts, const std::string& lead, const std::string& other_lead,
                      bool before_parting) {
    const net::HostPort address = address_to_follow(facts, lead);
    const bool other = facts.instance.nodes[*facts.index_of(lead)].of_other_system;
    Send send;
    std::vector<Condition> follow;
    for (size_t i = 0; i < facts.instance.nodes.size(); i++) {
        const std::string& name = facts.instance.nodes[i].name;
        if (name == lead || name == other_lead || facts.instance.nodes[i].of_other_system != other ||
            facts.picture.nodes[i].master_node != other_lead)
            continue;
        send.to.push_back({name, {replicaof(address.host, address.port)}});
        follow.emplace_back(FollowsAddress{name, address.host, address.port});
    }
    if (facts.instance.other_system.empty() || send.to.empty()) return;
    Step& step = add_step(plan, before_parting ? "keep-replicas" : "own-replicas",
                          fmt::format("Let {} have its own replicas again.", lead), "", std::move(send));
    step.after = std::move(follow);
    step.essential = before_parting;
}

// All of the target's system that is known.
std::vector<std::string> system_of_target(const Facts& facts, const std::string& target) {
    std::vector<std::string> nodes{target};
    for (size_t i = 0; i < facts.instance.nodes.size(); i++)
        if (facts.instance.nodes[i].of_other_system && facts.nodes[i].view && facts.instance.nodes[i].name != target)
            nodes.push_back(facts.instance.nodes[i].name);
    return nodes;
}

// The counter of the commands that it does not know has to begin with this migration.
bool counts_anew(const Facts& facts, const std::string& node) {
    return refused_commands(facts.find(node)->info).value_or(0) != 0;
}

// Of a migration where no master changes: `master` stays the one that takes the writes.
Plan begin_parting(const Facts& facts, std::string command, const std::string& master) {
    Plan plan = begin_plan(facts, std::move(command), master);
    plan.master = std::exchange(plan.to, "");
    plan.loss_bound = 0;
    return plan;
}

}  // namespace

Plan plan_start(const Facts& facts, const Sides& sides, const StartOptions& options) {
    const std::string &source = sides.source, &target = sides.target;
    Plan plan = begin_plan(facts, "migrate start", source);
    plan.replica = target;
    plan.loss_bound = 0;
    plan.notes.push_back(fmt::format("clients stay where they are: {} goes on taking all writes", source));
    const std::vector<Monitor> watchers = watchers_of(facts, target);
    add_unwatching(plan, watchers);
    if (!watchers.empty())
        plan.notes.push_back(
            fmt::format("no Sentinel watches {} until the migration is finished or cancelled", target));
    if (options.other_password && !watchers_of(facts, source).empty())
        add_second_password(plan, system_of_target(facts, target), source);
    add_lending(plan, options.lending, target, source);
    if (options.over_tls && tls_replication(*facts.find(target)) == "no")
        add_yes(plan, "replicate-over-tls", fmt::format("Let {} replicate over TLS.", target), target,
                replicate_over_tls);

    const net::HostPort own = options.door.value_or(address_to_follow(facts, source)),
                        address = options.copied_through.value_or(own);
    if (options.door) {
        plan.addresses[source].push_back(net::to_string(address));
        plan.notes.push_back("redisctl carries the replication: while the relay is stopped, the copy falls behind");
    }
    std::vector<Words> words;
    if (counts_anew(facts, target)) words.push_back({"CONFIG", "RESETSTAT"});
    words.push_back(replicaof(address.host, address.port));
    Step& attach = add_step(plan, "attach", fmt::format("Make {} a replica of {}.", target, source), target,
                            send_to(target, std::move(words)));
    attach.before = {SameProcess{source, facts.view_of(source)->run_id}, RoleIs{source, "master"},
                     SameProcess{target, facts.view_of(target)->run_id}, RoleIs{target, "master"}};
    attach.already = attach.after = {FollowsAddress{target, address.host, address.port}};
    attach.undo = {send_to(target, leave_and_empty(facts.view_of(target)->replid))};
    // Through a relay they hear nothing of it.
    if (auto forget = options.door ? std::nullopt : forget_replicas(watchers_of(facts, source))) {
        attach.undo.emplace_back(std::move(*forget));
        plan.notes.push_back(fmt::format("the Sentinels take {} for one more replica: if {} fails, they can promote it",
                                         target, source));
    }
    if (has_file(facts, target)) attach.undo.emplace_back(send_to(target, {{"CONFIG", "REWRITE"}}));
    attach.undone = {RoleIs{target, "master"}};

    if (Step* lead = add_lead(plan, facts, target, own, source)) {
        auto free = std::get<LeadOperator>(lead->action);
        free.host.clear();
        lead->undo = {std::move(free)};
    }
    if (options.copied_through) {
        plan.addresses[source].push_back(net::to_string(address));
        plan.notes.push_back("redisctl passes the copy on, and has to run until it is complete");
        add_step(plan, "copied", fmt::format("Wait until {} has all data.", target), target, AwaitCopy{target});
        Step& direct = add_step(plan, "follow", fmt::format("Let {} follow {} itself from there on.", target, source),
                                target, send_to(target, {replicaof(own.host, own.port)}));
        direct.after = {Follows{target, source}};
        direct.patience_ms = reached_in_ms;
    }
    Step& reached =
        add_step(plan, "reached", fmt::format("Wait until {} is connected to {}.", target, source), target, Wait{});
    reached.after = {ListedBy{target, source}};
    reached.patience_ms = reached_in_ms;
    add_persist(plan, facts, {target});
    return plan;
}

std::string engine_beside_sentinels(const Facts& facts, const std::string& target, const SwitchOptions& options) {
    // Each is told in the name of another one.
    const bool all_can_be_told =
        facts.sentinels.size() > 1 && std::ranges::all_of(facts.sentinels, [](const auto& one) {
            return one.word && one.word->memory && !one.word->memory->sentinels.empty();
        });
    const bool by_servers =
        options.engine != "fenced" && why_no_failover_command(facts, target, options.overrides).empty();
    return all_can_be_told && by_servers ? "sentinel-ahead" : "sentinel";
}

Plan plan_move(const Facts& facts, const MoveInput& input, const SwitchOptions& options) {
    SwitchInput cast = switch_input_for(facts, input.target);
    cast.command = input.command;
    cast.operation = input.operation;
    // Each system keeps its own replicas, which follow their old master, whomever that follows. Those that follow this
    // one instead, as an operator or Sentinels had it, belong to the new master; of plain hosts only Sentinels can
    // tell. An operator may have it so at any moment.
    const auto is_other = [&](const std::string& node) {
        return facts.instance.nodes[*facts.index_of(node)].of_other_system;
    };
    std::erase_if(cast.others, [&](const SwitchNode& other) {
        const bool belongs = facts.instance.other_system.empty() ? cast.watch.has_value()
                                                                 : is_other(other.name) == is_other(input.target);
        const bool astray =
            facts.picture.nodes[*facts.index_of(other.name)].master_node == facts.master || is_led(facts, other.name);
        return !belongs || !astray;
    });
    for (SwitchNode& other : cast.others) other.has_config_file = other.has_config_file && other.pod.empty();
    for (SwitchNode* node : {&cast.old, &cast.target})
        if (!node->pod.empty()) {
            node->has_config_file = false;
            // Sentinels send all to the address that they know, and who is sent to two loses what a partial resync
            // needs.
            if (cast.watch) continue;
            const net::HostPort address = address_to_follow(facts, node->name);
            node->host = address.host, node->port = address.port;
        }
    if (input.door) {
        cast.target.host = input.door->host, cast.target.port = input.door->port;
        cast.target.addresses.push_back(net::to_string(*input.door));
    }
    const std::string why_not = input.door ? "the servers do not reach each other"
                                           : why_no_failover_command(facts, input.target, options.overrides);
    const bool fenced = options.engine == "fenced" || !why_not.empty();
    if (!why_not.empty()) cast.notes.push_back("FAILOVER is not used: " + why_not);
    cast.notes.push_back(fmt::format("clients have to connect to {} from then on{}: redisctl uri {}", input.target,
                                     input.other_password ? ", with its password" : "", flags_to(facts, input.target)));
    Plan plan = cast.watch && options.engine == "sentinel-ahead" ? plan_sentinel_ahead(cast, options)
                : cast.watch                                     ? plan_sentinel(cast, options)
                : fenced                                         ? plan_fenced(cast, options)
                                                                 : plan_failover_command(cast, options);

    Plan first;
    add_unwatching(first, input.forgetting);
    add_lending(first, input.lending, facts.master, input.target);
    if (counts_anew(facts, facts.master))
        add_step(first, "count-anew",
                 fmt::format("Reset the statistics of {}, to count what it refuses later.", facts.master), facts.master,
                 send_to(facts.master, {{"CONFIG", "RESETSTAT"}}));
    plan.steps.insert(plan.steps.begin(), std::make_move_iterator(first.steps.begin()),
                      std::make_move_iterator(first.steps.end()));
    for (const Monitor& one : input.forgetting) plan.sentinels.push_back(one.node);
    add_watching(plan, input.watching_again);
    tell_operators(plan, facts, facts.master, input.target);
    const auto follows = std::ranges::find(plan.steps, "old-follows", &Step::id);
    for (const std::string& sentence : input.next)
        if (follows != plan.steps.end()) follows->achieved += (follows->achieved.empty() ? "" : "\n") + sentence;
    return plan;
}

Plan plan_cancel(const Facts& facts, const Sides& sides, const std::vector<Monitor>& own_watchers,
                 std::vector<Action> back, bool lent_password) {
    Plan plan = begin_parting(facts, "migrate cancel", sides.source);
    add_own_replicas(plan, facts, sides.source, sides.target, true);
    Step& detach = add_step(
        plan, "detach",
        fmt::format("Make {} a master again, and delete its copy of the data of {}.", sides.target, sides.source),
        sides.target, send_to(sides.target, leave_and_empty("no history")));
    detach.before = {Follows{sides.target, sides.source, false}};
    detach.already = detach.after = {RoleIs{sides.target, "master"}};
    detach.achieved =
        fmt::format("{} is a master of its own again; {} was the master all the time", sides.target, sides.source);
    add_freeing(plan, facts, sides.target);
    add_own_replicas(plan, facts, sides.target, sides.source, false);
    const std::vector<Monitor> watchers = watchers_of(facts, sides.source);
    if (auto forget = forget_replicas(watchers)) {
        Step& step =
            add_step(plan, "forget",
                     fmt::format("Let the Sentinels forget {}, which they would make a replica again.", sides.target),
                     "", std::move(*forget));
        for (const Monitor& one : watchers)
            step.after.push_back(SentinelForgot{one.node, one.master, plan.addresses[sides.target]});
        step.essential = false;
    }
    if (lent_password) add_one_password(plan, system_of_target(facts, sides.target), sides.source);
    add_watching(plan, own_watchers);
    add_giving_back(plan, std::move(back));
    add_persist(plan, facts, {sides.target});
    return plan;
}

Plan plan_finish(const Facts& facts, const Sides& sides, const std::vector<Monitor>& own_watchers,
                 std::vector<Action> back, bool lent_password) {
    Plan plan = begin_parting(facts, "migrate finish", sides.target);
    const net::HostPort address = sides.door.value_or(address_to_follow(facts, sides.target));
    const std::vector<Monitor> watchers = watchers_of(facts, sides.target);
    add_unwatching(plan, watchers);
    if (!watchers.empty() && own_watchers.empty())
        plan.notes.push_back(
            fmt::format("no Sentinel watches {0} then; on each new one run: SENTINEL MONITOR {1} {2} {3} QUORUM",
                        sides.target, watchers.front().master, address.host, address.port));
    add_lead(plan, facts, sides.source, {redis::parking_host, redis::parking_port}, "nobody");
    add_own_replicas(plan, facts, sides.target, sides.source, true);
    Step& release =
        add_step(plan, "let-go",
                 fmt::format("Part {} from {}: it follows an address that does not exist, and refuses writes.",
                             sides.source, sides.target),
                 sides.source, send_to(sides.source, {replicaof(redis::parking_host, redis::parking_port)}));
    release.before = {Follows{sides.source, sides.target, false}, RoleIs{sides.target, "master"}};
    release.already = release.after = {FollowsAddress{sides.source, redis::parking_host, redis::parking_port}};
    release.undo = {send_to(sides.source, {replicaof(address.host, address.port)})};
    release.undone = {Follows{sides.source, sides.target, false}};
    release.achieved =
        fmt::format("{} is on its own; {} is read-only, and can be shut down", sides.target, sides.source);
    add_own_replicas(plan, facts, sides.source, sides.target, false);
    plan.notes.push_back(
        fmt::format("there is no way back then: {} gets no more writes from {}", sides.source, sides.target));
    if (lent_password) add_one_password(plan, system_of_target(facts, sides.target), sides.source);
    add_watching(plan, own_watchers);
    add_giving_back(plan, std::move(back));
    add_persist(plan, facts, {sides.source, sides.target});
    return plan;
}

}  // namespace redisctl::migrate
