#include "failover/save_steps.h"

#include "changes/plan/steps.h"
#include "redis/history.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::failover {

namespace {

constexpr const char* good_replicas = "min-replicas-to-write";

}  // namespace

void add_saving_of_replica(Plan& plan, const SwitchNode& replica, const redis::NodeView& view,
                           const redis::NodeView& versus, SaveDivergentWrites save) {
    const std::string& node = replica.name;
    if (const redis::Divergence parted = redis::compare(view, versus); parted.only_first) save.shared = parted.shared;
    std::vector<Words> alone{{"MULTI"}};
    for (Words& words : fence(replica)) alone.push_back(std::move(words));
    alone.push_back({"REPLICAOF", "NO", "ONE"});
    alone.push_back({"EXEC"});
    Step& detach =
        add_step(plan, "detach-" + node,
                 fmt::format("Make {} a master that refuses writes, because only a master sends its data.", node), node,
                 send_to(node, std::move(alone)));
    detach.before = {SameProcess{node, replica.run_id}};
    detach.after = {RoleIs{node, "master"}, WritesRefused{node}};
    detach.undo = {
        send_to(node, follow_after_saving(replica, replicaof(view.master_host, view.master_port.value_or(0))))};
    detach.undone = {FollowsAddress{node, view.master_host, view.master_port.value_or(0)},
                     SettingIs{node, good_replicas, replica.min_replicas}};
    const std::string why =
        fmt::format("Save the writes that only {} has to a file; {} does not have them.", node, save.versus);
    add_step(plan, "save-" + node, why, node, std::move(save));
}

std::vector<Words> follow_after_saving(const SwitchNode& replica, const Words& follow) {
    std::vector<Words> commands{{"MULTI"}, follow};
    for (Words& words : unfence(replica)) commands.push_back(std::move(words));
    commands.push_back({"EXEC"});
    return commands;
}

}  // namespace redisctl::failover
