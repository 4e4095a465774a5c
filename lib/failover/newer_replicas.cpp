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

// A restarted replica may have no common history with the target, and is then saved as a whole. That can take long, so
// it is left out where it would delay the promotion.
bool needs_saving(const Plan& plan, const redis::NodeView& replica, const redis::NodeView& target) {
    if (replica.data && replica.data->databases.empty()) return false;
    const std::optional<int64_t> ahead = redis::compare(replica, target).only_first;
    return ahead ? *ahead > 0 : sentinel_failover_of(plan) == nullptr;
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
        if (view.role != redis::Role::replica || !needs_saving(plan, view, *target)) continue;
        const SwitchNode replica = switch_node_for(facts, *facts.index_of(name));
        const size_t first = saving.steps.size();
        add_saving_of_replica(saving, replica, view, *target,
                              {name, plan.to, fmt::format("{}-lost-{}.resp", file_prefix, name)});
        for (Step& step : std::span(saving.steps).subspan(first)) {
            step.already = {Follows{name, plan.to, false}};
            step.essential = false;  // clients need a master; the safeguard keeps an unsaved replica detached
        }
        add_return_to_replica(saving, replica);
    }
    const auto position = std::ranges::find_if(plan.steps, attaches_replicas);
    plan.steps.insert(position, std::make_move_iterator(saving.steps.begin()),
                      std::make_move_iterator(saving.steps.end()));
}

}  // namespace redisctl::failover
