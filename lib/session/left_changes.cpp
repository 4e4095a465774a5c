#include "session/left_changes.h"

#include "operations/journal.h"
#include "session/leftovers.h"
#include "topology/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <vector>

namespace redisctl {

namespace {

// Replicas follow it, and it does not answer.
std::string dead_master(const topology::Picture& picture) {
    for (const topology::NodePicture& node : picture.nodes)
        if (!node.view &&
            std::ranges::find(picture.nodes, node.name, &topology::NodePicture::master_node) != picture.nodes.end())
            return node.name;
    return {};
}

}  // namespace

void add_left_changes(Context& context, Look& seen) {
    std::vector<failover::Recorded> left = failover::read_open_journals(context.environment());
    std::erase_if(left, [](const failover::Recorded& one) { return !one.running && !one.goes_on_by.empty(); });
    for (size_t i = 0; i < seen.pictures.size(); i++) {
        topology::Picture& picture = seen.pictures[i];
        failover::SystemId system = failover::system_of(seen.found.inventory.instances[i], picture);
        system.context = context.kube_context();
        std::vector<Finding> findings;
        for (const failover::Recorded& one : left) {
            if (!failover::concerns(one, system)) continue;
            if (one.running) {
                findings.push_back(
                    {"CHANGE_UNDER_WAY", Severity::warning, picture.full_name(), "",
                     fmt::format("{} {} is running{}: the state shown here will change, and no other change can start",
                                 one.plan.command, one.operation,
                                 one.last_step.empty() ? "" : ", at step " + one.last_step),
                     "redisctl wait --for healthy"});
                continue;
            }
            if (one.unreadable) {
                findings.push_back(
                    {"CHANGE_UNFINISHED", Severity::critical, picture.full_name(), "",
                     fmt::format("no other change can start: {}: {}", one.unreadable->message, one.unreadable->cause),
                     one.unreadable->hint});
                continue;
            }
            // That is the way on for both.
            if (const std::string dead = dead_master(picture); failover::made_master(one, dead)) {
                picture.findings.push_back({"CHANGE_UNFINISHED", Severity::critical, picture.full_name(), "",
                                            fmt::format("{} {} was interrupted when {}, its new master, went down",
                                                        one.plan.command, one.operation, dead),
                                            "redisctl failover --accept-data-loss"});
                continue;
            }
            findings.push_back(
                {"CHANGE_UNFINISHED", Severity::critical, picture.full_name(), "",
                 fmt::format("{} {} was interrupted {}: no other change can start, and writes may be refused",
                             one.plan.command, one.operation,
                             one.last_step.empty() ? "at the start" : "at step " + one.last_step),
                 fmt::format("redisctl resume {}", one.operation)});
        }
        if (findings.empty()) {
            findings = leftover_findings(context, seen.found.inventory.instances[i], picture);
            picture.findings.insert(picture.findings.begin(), findings.begin(), findings.end());
            if (!findings.empty()) topology::judge(picture);
            continue;
        }
        // The rest may follow from it, and no other change can begin: one way on is enough.
        for (Finding& other : picture.findings)
            if (other.code != "CHANGE_UNFINISHED" &&
                (other.hint.starts_with("redisctl failover") || other.hint.starts_with("redisctl heal")))
                other.hint.clear();
        picture.findings.insert(picture.findings.begin(), findings.begin(), findings.end());
        topology::judge(picture);
    }
}

}  // namespace redisctl
