#include "promotion/login_steps.h"

#include "base/text.h"
#include "model/replication_login.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace redisctl::failover {

namespace {

changes::Step login_step(const InstanceState& state, const std::string& node) {
    const std::string& source = model::replication_login_source(state)->name;
    changes::Step step;
    step.id = "replication-login-" + node;
    step.why = fmt::format("Give {} the replication login of {}, because it has none.", node, source);
    step.node = node;
    step.action = changes::CopyReplicationLogin{node, source};
    return step;
}

// What holds after the step, if it attaches the node to the plan's master.
std::optional<changes::FollowsAddress> attachment_by(const changes::Plan& plan, const changes::Step& step,
                                                     const std::string& node) {
    const auto* send = std::get_if<changes::Send>(&step.action);
    const auto addresses = plan.addresses.find(plan.to);
    if (send == nullptr || addresses == plan.addresses.end()) return std::nullopt;
    const auto recipient = std::ranges::find(send->to, node, &changes::Send::To::node);
    if (recipient == send->to.end()) return std::nullopt;
    for (const changes::Words& words : recipient->commands) {
        if (words.size() != 3 || words[0] != "REPLICAOF") continue;
        if (std::ranges::count(addresses->second, fmt::format("{}:{}", words[1], words[2])) > 0)
            return changes::FollowsAddress{node, words[1], parse_int(words[2]).value_or(0)};
    }
    return std::nullopt;
}

// A master does not use its login, so this is safe at any time. FAILOVER needs it.
void add_login_first(const InstanceState& state, const std::string& node, changes::Plan& plan) {
    changes::Step step = login_step(state, node);
    step.undo = {changes::LogInAs{node, ""}};
    plan.steps.insert(plan.steps.begin(), std::move(step));
}

// With a login, a replica resyncs at once. Its writes must have been saved, and it must follow the right master.
void add_login_after_attachment(const InstanceState& state, const std::string& node, changes::Plan& plan) {
    for (auto attach = plan.steps.begin(); attach != plan.steps.end(); ++attach) {
        const std::optional<changes::FollowsAddress> attached = attachment_by(plan, *attach, node);
        if (!attached) continue;
        changes::Step step = login_step(state, node);
        step.before = {*attached};
        step.essential = false;
        step.best_effort = attach->best_effort;
        plan.steps.insert(attach + 1, std::move(step));
        return;
    }
}

}  // namespace

void add_replication_logins(const InstanceState& state, changes::Plan& plan) {
    for (const NodeState& node : state.nodes) {
        if (plan.steps.empty() || !model::needs_instance_login(state, node.name, plan.to)) continue;
        if (plan.is_hand_over() && node.name == plan.from)
            add_login_first(state, node.name, plan);
        else
            add_login_after_attachment(state, node.name, plan);
    }
}

}  // namespace redisctl::failover
