#include "runner/recheck.h"

#include "base/interrupt.h"
#include "changes/executor/conditions.h"
#include "changes/executor/divergent_writes.h"
#include "changes/executor/promotion_safeguard.h"
#include "redis/keyspace.h"
#include "runner/broken_nodes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <string>
#include <vector>

namespace redisctl::changes {

namespace {

// A node that was silent is probably still silent, and must not delay an emergency failover.
constexpr Millis recheck_silent_timeout{500}, recheck_live_timeout{5'000};

using StateChanges = std::vector<std::string>;

// Empty if nothing has changed that the plan may depend on.
std::string describe_node_change(const Plan& plan, const NodeState& node, const Result<redis::NodeView>& now) {
    const bool is_master_now = now && now->role == redis::Role::master;
    if (!is_master_now && tolerates_faults_of(plan, node)) return {};
    if (!node.view) return now ? "responds again" : "";
    if (!now) return fmt::format("no longer responds ({})", now.error().message);
    const redis::NodeView& before = *node.view;
    if (now->run_id != before.run_id) return "was restarted";
    if (now->role != before.role) return fmt::format("is now a {}", redis::role_name(now->role));
    if (now->master_host != before.master_host || now->master_port != before.master_port)
        return "now replicates from " + model::reported_address(now->master_host, now->master_port);
    if (before.link_up == true && now->link_up != true) return "has lost its replication link";
    // A recovery matters only to a plan that gives up data because of the failure.
    if (plan.mode == Mode::emergency) {
        if (now->link_up != before.link_up) return "is connected to its master again";
        if (node.is_master() && now->loading != before.loading) return "has loaded its data";
    }
    const bool is_overwritten = node.is_master() && node.name == plan.replica;
    if (is_overwritten && redis::is_known_empty(before) && !redis::is_known_empty(*now)) return "is no longer empty";
    return {};
}

void add_node_changes(InstanceClient& client, const InstanceState& agreed, const Plan& plan, StateChanges& out) {
    std::vector<std::string> live, silent;
    for (const NodeState& node : agreed.nodes) (node.view ? live : silent).push_back(node.name);
    NodeViews views = look_at_data(client, silent, recheck_silent_timeout);
    views.merge(look_at_data(client, live, recheck_live_timeout));
    for (const NodeState& node : agreed.nodes)
        if (const std::string change = describe_node_change(plan, node, views.at(node.name)); !change.empty())
            out.push_back(fmt::format("{} {}", node.name, change));
}

// A Sentinel that only catches up with the master that the plan was made for changes nothing.
void add_sentinel_changes(InstanceClient& client, const InstanceState& agreed, StateChanges& out) {
    std::vector<Ask> asks;
    std::set<std::string> known_addresses;
    for (const SentinelState& sentinel : agreed.sentinels) {
        if (!sentinel.master) continue;
        asks.push_back({sentinel.name, {{"SENTINEL", "MASTER", sentinel.master->name}}});
        known_addresses.insert(model::reported_address(sentinel.master->host, sentinel.master->port));
    }
    const std::vector<Answer> answers = client.ask(asks, Deadline::after(recheck_silent_timeout));
    for (size_t i = 0; i < answers.size(); i++) {
        if (!answers[i]) continue;
        const Result<redis::SentinelMaster> master = redis::parse_sentinel_master(answers[i]->front());
        if (!master) continue;
        const std::string address = model::reported_address(master->host, master->port);
        if (!known_addresses.contains(address))
            out.push_back(fmt::format("Sentinel {} now reports {} as the master", asks[i].node, address));
    }
}

// A node without keys has no writes to lose. On plain hosts, the lock has just added an expiring key to each master.
bool is_still_empty(InstanceClient& client, const Plan& plan, const std::string& node) {
    const int64_t lock_keys = plan.ns.empty() ? 1 : 0;
    const Result<redis::NodeView> view = look_at_data(client, {node}, recheck_live_timeout).at(node);
    return view && view->data && redis::key_count(*view) <= lock_keys && redis::keys_without_expiry(*view) == 0;
}

void add_new_divergent_writes(InstanceClient& client, const Plan& plan, StateChanges& out) {
    for (const Step& step : plan.steps) {
        const auto* save = std::get_if<SaveDivergentWrites>(&step.action);
        if (save == nullptr || hands_over_in(plan, save->node)) continue;
        const Result<DivergentWrites> writes = read_divergent_writes(client, save->node, save->versus, {});
        if (writes && may_hold_writes(*writes) && !is_still_empty(client, plan, save->node))
            out.push_back(fmt::format("{} now has {} that {} lacks", save->node, amount_of(*writes), save->versus));
    }
}

}  // namespace

Result<void> recheck_state(InstanceClient& client, const InstanceState& agreed, const Plan& plan, bool loss_accepted) {
    StateChanges found;
    add_sentinel_changes(client, agreed, found);
    add_node_changes(client, agreed, plan, found);
    if (found.empty() && !loss_accepted) add_new_divergent_writes(client, plan, found);
    if (interrupt::count() > 0) return fail(ErrorCode::interrupted, "stopped before the first step");
    if (found.empty()) return {};
    // Not the same command again: an emergency failover would now move a healthy master.
    return fail(Error{ErrorCode::refused, fmt::format("{} has changed since the plan was made", agreed.full_name()),
                      fmt::format("{}", fmt::join(found, "; ")), Hint("status"), "STATE_CHANGED"});
}

}  // namespace redisctl::changes
