#include "promotion/newer_replicas.h"

#include "changes/plan/steps.h"
#include "promotion/save_steps.h"
#include "promotion/switch_input.h"
#include "redis/history.h"
#include "redis/keyspace.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace redisctl::failover {

namespace {

void add_return_to_replica(Plan& plan, const SwitchNode& replica) {
    const Words detach = replicaof(redis::parking_host, redis::parking_port);
    Step& step = add_step(plan, "park-" + replica.name,
                          fmt::format("Make {} a replica again, and restore its settings.", replica.name), replica.name,
                          send_to(replica.name, follow_and_unfence(replica, detach)));
    step.already = step.after = {RoleIs{replica.name, "replica"}};
}

std::vector<Step> saving_steps(const InstanceState& state, const std::string& file_prefix, const std::string& name,
                               const std::string& target) {
    const SwitchNode replica = switch_node_for(state, *state.index_of(name));
    Plan saving;
    add_saving_of_replica(saving, replica, *state.view_of(name), *state.view_of(target),
                          {name, target, fmt::format("{}-lost-{}.resp", file_prefix, name)});
    for (Step& step : saving.steps) {
        step.already = {Follows{name, target, false}};
        step.essential = false;  // clients need a master; the safeguard keeps an unsaved replica detached
    }
    add_return_to_replica(saving, replica);
    return std::move(saving.steps);
}

// The old master's replicas are repointed before it is saved. Until then the Sentinels need them as they are.
void stop_endangered_replicas(const InstanceState& state, const std::vector<std::string>& saved, Plan& plan) {
    std::vector<std::string> stopped = replicas_to_stop(state, plan.to, saved);
    std::erase_if(stopped, [&](const std::string& name) {
        return std::ranges::count(saved, name) == 0 && state.node(name)->master_node == plan.from;
    });
    if (stopped.empty()) return;
    Step step = stop_replication_step(state, stopped);
    for (const std::string& name : stopped) step.before.emplace_back(RoleIs{name, "replica"});
    step.already = {RoleIs{plan.to, "master"}};
    make_best_effort(step);  // clients need a master, and the save reports a loss
    plan.steps.insert(plan.steps.begin(), std::move(step));
}

// The old master is a master again while it is saved, and replicas that still follow it would sync from it.
std::optional<Step> repoint_replicas_first(const Plan& plan) {
    const auto repoint = std::ranges::find(plan.steps, "repoint", &Step::id);
    if (repoint == plan.steps.end() || plan.others.empty()) return std::nullopt;
    Step step = *repoint;
    step.id = "repoint-replicas";
    make_best_effort(step);  // the later step reports a failure
    std::erase_if(std::get<Send>(step.action).to, [&](const Send::To& to) { return to.node == plan.from; });
    std::erase_if(step.after, [&](const Condition& condition) {
        const auto* follows = std::get_if<FollowsAddress>(&condition);
        return follows != nullptr && follows->node == plan.from;
    });
    step.already = step.after;
    return step;
}

}  // namespace

void save_newer_replicas(const InstanceState& state, const std::string& file_prefix, Plan& plan) {
    const redis::NodeView* target = state.view_of(plan.to);
    if (target == nullptr) return;
    std::vector<std::string> replicas = plan.others;
    if (state.masters.lost_role) replicas.push_back(plan.from);
    std::vector<std::string> saved;
    for (const std::string& name : replicas) {
        const redis::NodeView& view = *state.view_of(name);
        const std::optional<int64_t> ahead = redis::compare(view, *target).only_first;
        if (view.role != redis::Role::replica || redis::is_known_empty(view) || ahead == 0) continue;
        // A Sentinel attaches the replicas as a part of its failover, so their newer writes are read before it. A node
        // without a common history is saved as a whole, which must not delay the promotion.
        const bool precedes_sentinel = ahead && name != plan.from;
        const auto attaches_it = [&](const Step& step) {
            return step.id == "repoint" || (precedes_sentinel && std::holds_alternative<SentinelFailover>(step.action));
        };
        std::vector<Step> steps = saving_steps(state, file_prefix, name, plan.to);
        if (name == plan.from)
            if (std::optional<Step> first = repoint_replicas_first(plan)) steps.insert(steps.begin(), *first);
        plan.steps.insert(std::ranges::find_if(plan.steps, attaches_it), steps.begin(), steps.end());
        saved.push_back(name);
    }
    move_clients_early(state, plan);
    stop_endangered_replicas(state, saved, plan);
}

}  // namespace redisctl::failover
