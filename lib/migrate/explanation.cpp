#include "migrate/explanation.h"

#include "changes/plan/same_system.h"
#include "migrate/history.h"
#include "topology/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace redisctl::migrate {

namespace {

// nullopt if the nodes no longer are as this change has left them.
std::optional<Finding> migration_finding(const changes::Plan& plan, const topology::Picture& picture) {
    if (plan.command == cancel_command) return std::nullopt;
    if (plan.command == finish_command) {
        const auto parked = std::ranges::find_if(picture.nodes, [&](const topology::NodePicture& node) {
            return node.view && redis::is_parked(*node.view) && !is_among(plan.new_nodes, node.name);
        });
        if (parked == picture.nodes.end()) return std::nullopt;
        return Finding{
            "MIGRATION_FINISHED",
            Severity::warning,
            picture.full_name(),
            parked->name,
            fmt::format("{} was migrated to {}: it is read-only, and can be shut down", parked->name, plan.master),
            ""};
    }
    const Sides sides = sides_in(plan);
    const std::string& follower = sides.stage == Stage::moved ? sides.source : sides.target;
    const auto node = std::ranges::find(picture.nodes, follower, &topology::NodePicture::name);
    if (node == picture.nodes.end() || !node->view || node->view->role != redis::Role::replica) return std::nullopt;
    return Finding{"MIGRATION_UNDER_WAY",
                   Severity::info,
                   picture.full_name(),
                   follower,
                   fmt::format("a migration from {} to {} is under way: {} follows {}", sides.source, sides.target,
                               follower, sides.master()),
                   sides.line("status")};
}

}  // namespace

void explain_migrations(Context& context, Look& seen) {
    const std::vector<changes::Recorded> recorded = recorded_migrations(context.environment());
    for (size_t i = 0; i < seen.pictures.size() && !recorded.empty(); i++) {
        topology::Picture& picture = seen.pictures[i];
        changes::SystemId system = changes::system_of(seen.found.inventory.instances[i], picture);
        system.context = context.kube_context();
        const auto last = std::ranges::find_if(
            recorded, [&](const changes::Recorded& change) { return changes::concerns(change, system); });
        if (last == recorded.end() || !last->ended) continue;
        std::optional<Finding> finding = migration_finding(last->plan, picture);
        if (!finding) continue;
        // Only the nodes beside the master are to be repaired: the others are as the migration has set them.
        const changes::Plan& plan = last->plan;
        for (Finding& other : picture.findings)
            if (plan.command == finish_command || other.hint_command == "heal" ||
                (other.node != plan.to && !(is_among(plan.others, other.node) &&
                                            is_among(plan.new_nodes, other.node) == is_among(plan.new_nodes, plan.to))))
                other.hint.clear();
        picture.findings.insert(picture.findings.begin(), std::move(*finding));
        topology::judge(picture);
    }
}

}  // namespace redisctl::migrate
