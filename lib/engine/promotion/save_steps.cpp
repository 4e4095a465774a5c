#include "promotion/save_steps.h"

#include "changes/plan/steps.h"
#include "model/services.h"
#include "promotion/master_address.h"
#include "redis/history.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <utility>

namespace redisctl::failover {

namespace {

bool reports_master_role(const InstanceState& state, const std::string& name) {
    const NodeState* node = state.node(name);
    return node != nullptr && node->is_master();
}

bool is_stopped_for_save(const InstanceState& state, const NodeState& node, const std::vector<std::string>& saved) {
    if (!node.is_replica() || redis::is_parked(*node.view)) return false;
    const bool is_saved = std::ranges::count(saved, node.name) > 0;
    // A restarted master follows itself only until its Service moves. It refuses REPLICAOF while it loads.
    if (node.master_node == node.name)
        return is_saved && follows_master_service(state, node) && node.view->loading != true;
    if (!is_saved) return node.view->link_up != true && std::ranges::count(saved, node.master_node) > 0;
    // An unknown address may be that of a Service, which the plan is about to route to the new master.
    const bool follows_unknown = node.master_node.empty() && !node.pod.empty();
    const bool may_follow_service = follows_unknown || follows_master_service(state, node);
    // Sentinels repoint a stray replica, but only failover-timeout after its configuration has last changed.
    const bool may_be_repointed = !state.sentinels.empty() && node.master_node != state.masters.current;
    return may_follow_service || may_be_repointed || state.view_of(node.master_node) != nullptr;
}

}  // namespace

void add_saving_of_replica(Plan& plan, const SwitchNode& replica, const redis::NodeView& view,
                           const redis::NodeView& versus, SaveDivergentWrites save) {
    const std::string& node = replica.name;
    if (const redis::Divergence parted = redis::compare(view, versus); parted.only_first) save.shared = parted.shared;
    std::vector<Words> alone{{"MULTI"}};
    for (Words& words : fence(replica)) alone.push_back(std::move(words));
    alone.push_back({"REPLICAOF", "NO", "ONE"});
    alone.push_back({"EXEC"});
    Step& detach = add_step(plan, "detach-" + node,
                            fmt::format("Make {} a master so that it can send its data, and block writes on it.", node),
                            node, send_to(node, std::move(alone)));
    detach.before = {SameProcess{node, replica.run_id}};
    detach.after = {RoleIs{node, "master"}, WritesRefused{node}};
    detach.undo = {
        send_to(node, follow_and_unfence(replica, replicaof(view.master_host, view.master_port.value_or(0))))};
    detach.undone = {FollowsAddress{node, view.master_host, view.master_port.value_or(0)},
                     SettingIs{node, "min-replicas-to-write", replica.min_replicas}};
    add_save_step(plan, save);
}

std::vector<std::string> replicas_to_stop(const InstanceState& state, const std::string& target,
                                          const std::vector<std::string>& saved) {
    std::vector<std::string> names;
    for (const NodeState& node : state.nodes)
        if (node.name != target && is_stopped_for_save(state, node, saved)) names.push_back(node.name);
    return names;
}

Step stop_replication_step(const InstanceState& state, const std::vector<std::string>& replicas) {
    Step step;
    Send send, back;
    for (const std::string& name : replicas) {
        send.to.push_back({name, {replicaof(redis::parking_host, redis::parking_port)}});
        step.before.emplace_back(SameProcess{name, state.view_of(name)->run_id});
        step.after.emplace_back(FollowsAddress{name, redis::parking_host, redis::parking_port});
        // A master that has restarted as a replica never had a link that is worth restoring.
        if (state.masters.lost_role && name == state.masters.current) continue;
        const redis::NodeView& view = *state.view_of(name);
        back.to.push_back({name, {replicaof(view.master_host, view.master_port.value_or(0))}});
        step.undone.emplace_back(FollowsAddress{name, view.master_host, view.master_port.value_or(0)});
    }
    if (!back.to.empty()) step.undo = {std::move(back)};
    step.id = "stop-replication";
    step.why = fmt::format("Stop replication on {}, so that no resync replaces data that is still needed.",
                           fmt::join(replicas, ", "));
    if (replicas.size() == 1) step.node = replicas.front();
    step.action = std::move(send);
    return step;
}

void move_clients_early(const InstanceState& state, Plan& plan) {
    if (!state.sentinels.empty() || model::master_services(state).empty()) return;
    std::vector<Step>& steps = plan.steps;
    const auto after_routes = std::ranges::find_if(steps.rbegin(), steps.rend(), is_route_patch, &Step::action).base();
    const auto first_slow = std::find_if(after_routes, steps.end(), [](const Step& step) {
        const bool is_save = step.id.starts_with("detach-") || std::holds_alternative<SaveDivergentWrites>(step.action);
        return is_save || step.id == "replicas-linked";
    });
    const bool has_changed_routes = after_routes != steps.begin();
    if (has_changed_routes && std::ranges::none_of(steps.begin(), first_slow, &Step::commits)) return;

    // The step of a fenced master stays behind its demotion, because it repeats only while it sees READONLY replies.
    std::stable_partition(first_slow, steps.end(), [&](const Step& step) {
        return step.id.starts_with("move-clients-") && !reports_master_role(state, step.node);
    });
    Plan disconnections;
    for (const Step& step : std::ranges::subrange(first_slow, steps.end())) {
        const auto* save = std::get_if<SaveDivergentWrites>(&step.action);
        if (save == nullptr || !reports_master_role(state, save->node)) continue;
        make_best_effort(add_step(disconnections, "disconnect-" + save->node,
                                  "Disconnect applications, so that they do not wait for the save.", save->node,
                                  CloseClients{save->node}));
    }
    steps.insert(first_slow, disconnections.steps.begin(), disconnections.steps.end());
}

}  // namespace redisctl::failover
