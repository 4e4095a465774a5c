#include "commands/inspect/monitor_targets.h"

#include "session/freshest_replica.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl {

namespace {

Result<const topology::NodePicture*> freshest_of(const topology::Picture& picture) {
    std::vector<const topology::NodePicture*> fit;
    std::string unfit;
    for (const topology::NodePicture& node : picture.nodes) {
        if (node.view && node.view->role == redis::Role::master) continue;
        const std::string why = why_unfit(node);
        if (why.empty()) fit.push_back(&node);
        if (!why.empty()) unfit += fmt::format("{}{}: {}", unfit.empty() ? "" : "; ", node.name, why);
    }
    if (const topology::NodePicture* best = freshest(fit)) return best;
    return fail(
        Error{ErrorCode::refused, fmt::format("{} has no replica that can be monitored", picture.full_name()),
              unfit.empty() ? "MONITOR slows a server down, so the master is monitored only with --master" : unfit,
              Hint("monitor", "--master"), "NO_REPLICA"});
}

}  // namespace

Result<std::vector<MonitorTarget>> monitor_targets(const Look& seen, MonitorOf of, const NodeNames& wanted) {
    const topology::Picture& picture = seen.pictures.front();
    const std::vector<fleet::Node>& nodes = seen.found.inventory.instances.front().nodes;
    if (of == MonitorOf::master && picture.master.empty())
        return fail(Error{ErrorCode::refused,
                          fmt::format("cannot tell which node of {} is the master", picture.full_name()),
                          {},
                          Hint("master-info") + ", or " + Hint("monitor", "NODE"),
                          "NO_MASTER"});
    const topology::NodePicture* replica = nullptr;
    if (of == MonitorOf::replica) {
        TRY_ASSIGN(replica, freshest_of(picture));
    }
    std::vector<MonitorTarget> targets;
    for (const topology::NodePicture& node : picture.nodes) {
        const auto found = std::ranges::find(nodes, node.name, &fleet::Node::name);
        if (found == nodes.end()) continue;
        if (of == MonitorOf::replica   ? &node == replica
            : of == MonitorOf::master ? node.name == picture.master
                                      : wanted.has(node.name))
            targets.push_back({&*found, &node});
    }
    if (targets.empty())
        return fail(Error{ErrorCode::not_found,
                          "no matching node to monitor",
                          "MONITOR works only on Redis servers; watch shows the events of Sentinels",
                          Hint("watch"),
                          {}});
    return targets;
}

}  // namespace redisctl
