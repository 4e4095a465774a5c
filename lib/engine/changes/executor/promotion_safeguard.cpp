#include "changes/executor/promotion_safeguard.h"

#include "model/instance_state.h"
#include "model/surviving_data.h"
#include "redis/history.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::changes {

namespace {

// The master at the end of the node's working links, if it is known to run; otherwise empty.
std::string running_master_of(const Plan& plan, const std::string& node, const NodeViews& views) {
    const redis::NodeView* replica = &*views.at(node);
    for (size_t depth = 0; depth < views.size() && replica->link_up == true; depth++) {
        const auto upstream = views.find(upstream_of(plan, *replica));
        if (upstream == views.end() || !upstream->second) {
            if (!model::has_just_heard_master(*replica)) return {};
            return model::reported_address(replica->master_host, replica->master_port);
        }
        const redis::NodeView& above = *upstream->second;
        // After a machine's failure, the link stays up until repl-timeout, even if a new process has started there.
        if (above.replid != replica->replid) return {};
        if (above.role == redis::Role::master) return upstream->first;
        replica = &above;
    }
    return {};
}

}  // namespace

bool hands_over_in(const Plan& plan, const std::string& master) {
    return std::ranges::any_of(plan.steps, [&](const Step& step) {
        const auto* catch_up = std::get_if<CatchUp>(&step.action);
        return catch_up != nullptr && catch_up->master == master;
    });
}

std::string node_with_address(const Plan& plan, const std::string& host, int64_t port) {
    if (is_address_of(plan, plan.to, host, port)) return plan.to;
    for (const auto& [node, addresses] : plan.addresses)
        if (is_address_of(plan, node, host, port)) return node;
    return {};
}

std::string upstream_of(const Plan& plan, const redis::NodeView& replica) {
    return node_with_address(plan, replica.master_host, replica.master_port.value_or(0));
}

Result<void> safeguard_promotion(const Plan& plan, const std::string& node, const NodeViews& views) {
    const Result<redis::NodeView>& view = views.at(node);
    if (!view) return fail(view.error());
    if (view->role == redis::Role::master) return {};

    const std::string message = fmt::format("{} was not promoted", node);
    // The heal journals of released versions have no replication ID.
    const std::string& planned = plan.baseline.replid;
    if (!planned.empty() && !redis::extent(*view, planned))
        return fail(Error{ErrorCode::conflict, message, "a full resync has replaced its data since the plan was made",
                          Hint("status"), "DATA_REPLACED"});
    const std::string master = running_master_of(plan, node, views);
    if (master.empty() || hands_over_in(plan, master)) return {};
    return fail(Error{ErrorCode::conflict, message, fmt::format("it receives data from the running master {}", master),
                      Hint("status"), "MASTER_ALIVE"});
}

}  // namespace redisctl::changes
