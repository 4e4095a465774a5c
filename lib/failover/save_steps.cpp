#include "failover/save_steps.h"

#include "changes/plan/steps.h"
#include "redis/history.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::failover {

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

}  // namespace redisctl::failover
