#include "upgrade/reattach.h"

#include "changes/executor/actions.h"
#include "changes/executor/conditions.h"
#include "changes/executor/data_safeguard.h"
#include "changes/executor/live_instance_client.h"
#include "heal/heal.h"
#include "promotion/save_steps.h"
#include "redis/history.h"
#include "redis/keyspace.h"
#include "redis/sentinel_view.h"
#include "runner/data_replacement.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <span>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

Result<std::vector<redis::Value>> ask_replaced_node(fleet::Fleet& fleet, const fleet::Node& node,
                                                    std::vector<redis::Request> requests) {
    const fleet::Call call{&node, std::move(requests)};
    return std::move(fleet.exec(std::span(&call, 1), Deadline::after(Millis(2'000))).front().replies);
}

// The node with the settings that a fence must restore.
Result<changes::SwitchNode> read_fence_settings(fleet::Fleet& fleet, const NodeState& node) {
    const std::vector<redis::Request> requests{{"CONFIG", "GET", "min-replicas-to-write"},
                                               {"CONFIG", "GET", "min-replicas-max-lag"}};
    TRY_ASSIGN(const std::vector<redis::Value> replies, ask_replaced_node(fleet, node, requests));
    for (const redis::Value& reply : replies)
        if (reply.elements.size() != 2) return fail(ErrorCode::server, "CONFIG GET failed", reply.text);
    changes::SwitchNode settings;
    settings.name = node.name;
    settings.min_replicas = replies.front().elements[1].text;
    settings.min_replicas_lag = replies.back().elements[1].text;
    return settings;
}

Result<void> save_if_it_differs(Context& context, const InstanceState& state, const NodeState& node,
                                const std::string& master) {
    changes::LiveInstanceClient client(context.loop(), context.fleet(), state, context.client());
    const changes::NodeViews views = changes::look_at_data(client, {node.name, master}, Millis(2'000));
    TRY_ASSIGN(const redis::NodeView own, views.at(node.name));
    TRY_ASSIGN(const redis::NodeView source, views.at(master));
    if (own.loading == true) return fail(ErrorCode::conflict, "it is loading its data");
    if (own.link_up == true || redis::is_known_empty(own) || redis::compare(own, source).only_first == 0) return {};
    for (const NodeState& other : state.nodes)
        if (other.master_node == node.name && other.name != node.name)
            return fail(ErrorCode::conflict, fmt::format("{} would copy it during the save", other.name));

    TRY_ASSIGN(const changes::SwitchNode settings, read_fence_settings(context.fleet(), node));
    changes::Plan steps;
    failover::add_saving_of_replica(steps, settings, own, source, {node.name, master, {}});
    const changes::Step& detach = steps.steps.front();
    changes::Readings unused;
    Result<void> saved = changes::perform(client, detach.action, unused);
    if (saved) saved = changes::save_returned_master(context, state, node.name, master);
    TRY(changes::perform(client, detach.undo.front(), unused));
    return saved;
}

}  // namespace

bool may_have_master(const InstanceState& state) {
    std::set<std::string> routed_to;
    for (const ServiceState& service : state.routes)
        if (service.type == "master") routed_to.insert(service.routes_to);
    if (routed_to == std::set<std::string>{"replica"}) return false;
    const auto shows_master = [&](const NodeState& node) {
        if (!node.is_replica()) return node.is_master();
        const NodeState* followed = state.node(node.master_node);
        return node.view->link_up == true && (followed == nullptr || !followed->view);
    };
    return std::ranges::any_of(state.nodes, shows_master) || std::ranges::none_of(state.nodes, &NodeState::is_replica);
}

Millis masterless_limit(const InstanceState& state) {
    constexpr Millis container_restart{5'000}, election{60'000};
    if (state.sentinels.empty()) return container_restart;
    int64_t down_after_ms = 0;
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.master) down_after_ms = std::max(down_after_ms, sentinel.master->down_after_ms.value_or(0));
    return Millis(down_after_ms) + election;
}

bool may_attach_to(const InstanceState& state, const std::string& master) {
    const model::RolesBy roles_by = state.traits().roles_by;
    if (roles_by == model::RolesBy::nobody) return true;
    if (roles_by != model::RolesBy::sentinels) return false;
    bool is_named = false;
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.master) continue;
        if (sentinel.master_node != master || redis::is_failing_over(*sentinel.master)) return false;
        is_named = true;
    }
    return is_named;
}

Result<void> save_unlinked_replica(Context& context, const InstanceState& state, const std::string& node,
                                   const std::string& master) {
    Result<void> saved = save_if_it_differs(context, state, *state.node(node), master);
    if (saved || saved.error().code == ErrorCode::interrupted) return saved;
    const Error& error = saved.error();
    return fail(Error{ErrorCode::conflict, fmt::format("{} was not attached, because its data is not saved", node),
                      error.cause.empty() ? error.message : error.cause, Hint("resync-replica", node),
                      changes::data_at_risk_reason});
}

Error repair_lost_master(Context& context, const InstanceState& state, changes::TaskRun& rollout,
                         changes::ChangeObserver& observer) {
    Error error{ErrorCode::conflict, fmt::format("{} has no master, so all writes fail", state.full_name()),
                "the master was restarted or has failed during the rollout",
                Hint("heal", "-n", state.ns, "--instance", state.name), "NO_MASTER"};
    changes::PartObserver of_repair(observer);
    const Result<heal::Healed> healed = heal::heal(context, {}, of_repair, &rollout);
    if (!healed || !healed->change) return error;
    const changes::OperationResult& repair = *healed->change;
    (void)observer.part_ended(repair);
    if (repair.report.changed) rollout.mark_changed();
    if (!repair.report.errors.empty()) {
        const std::string& next = repair.report.errors.front().hint;
        if (!next.empty()) error.hint = next;
    } else if (!repair.to.empty()) {
        error.message = fmt::format("{} had no master; {} is the master now", state.full_name(), repair.to);
        error.hint = "find the cause before you continue: " + Hint("doctor", "-n", state.ns, "--instance", state.name);
        error.reason = "MASTER_REPLACED";
    }
    return error;
}

}  // namespace redisctl
