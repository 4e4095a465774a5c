#include "failover/newer_replicas.h"

#include "changes/plan/steps.h"
#include "failover/save_steps.h"
#include "failover/switch_input.h"
#include "redis/history.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <span>

namespace redisctl::failover {

namespace {

// The first step that makes the other replicas follow the target. A Sentinel does that as a part of its failover.
bool attaches_replicas(const Step& step) {
    return step.id == "repoint" || std::holds_alternative<SentinelFailover>(step.action);
}

void add_return_to_replica(Plan& plan, const SwitchNode& replica) {
    const Words detach = replicaof(redis::parking_host, redis::parking_port);
    Step& step = add_step(plan, "park-" + replica.name,
                          fmt::format("Make {} a replica again, and restore its settings.", replica.name), replica.name,
                          send_to(replica.name, follow_and_unfence(replica, detach)));
    step.already = step.after = {RoleIs{replica.name, "replica"}};
}

}  // namespace

void save_newer_replicas(const Facts& facts, const std::string& file_prefix, Plan& plan) {
    const redis::NodeView* target = facts.view_of(plan.to);
    if (target == nullptr) return;
    Plan saving;
    for (const std::string& name : plan.others) {
        const redis::NodeView& view = *facts.view_of(name);
        if (view.role != redis::Role::replica || redis::compare(view, *target).only_first.value_or(0) == 0) continue;
        const SwitchNode replica = switch_node_for(facts, *facts.index_of(name));
        const size_t first = saving.steps.size();
        add_saving_of_replica(saving, replica, view, *target,
                              {name, plan.to, fmt::format("{}-lost-{}.resp", file_prefix, name)});
        for (Step& step : std::span(saving.steps).subspan(first)) {
            step.already = {Follows{name, plan.to, false}};
            step.essential = false;  // the user has accepted the loss, and needs a master
        }
        add_return_to_replica(saving, replica);
    }
    const auto position = std::ranges::find_if(plan.steps, attaches_replicas);
    plan.steps.insert(position, std::make_move_iterator(saving.steps.begin()),
                      std::make_move_iterator(saving.steps.end()));
}

}  // namespace redisctl::failover
