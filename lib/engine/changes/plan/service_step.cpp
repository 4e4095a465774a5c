#include "changes/plan/service_step.h"

#include "base/text.h"
#include "changes/plan/steps.h"

#include <fmt/core.h>

#include <algorithm>
#include <string_view>
#include <utility>

namespace redisctl::changes {

namespace {

constexpr std::string_view service_step_prefix = "follow-service-";

}  // namespace

std::optional<net::HostPort> first_replicaof_address(const Action& action) {
    const auto* send = std::get_if<Send>(&action);
    if (send == nullptr || send->to.empty() || send->to.front().commands.empty()) return std::nullopt;
    const Words& words = send->to.front().commands.front();
    if (words.size() != 3) return std::nullopt;
    return net::HostPort{words[1], parse_port(words[2]).value_or(0)};
}

void add_service_step(Plan& plan, const ServiceMove& move) {
    Send send;
    Send back;
    for (const std::string& node : move.replicas) {
        send.to.push_back({node, {replicaof(move.address.host, move.address.port)}});
        back.to.push_back({node, {replicaof(move.direct.host, move.direct.port)}});
    }
    Step& step = add_step(plan, std::string(service_step_prefix) + move.service,
                          fmt::format("Point the replicas at Service {}, one at a time, and check that it leads each "
                                      "of them to {}.",
                                      move.service, plan.to),
                          "", std::move(send));
    step.undo = {std::move(back)};
    step.essential = false;
}

std::optional<ServiceMove> service_move_of(const Step& step) {
    if (!step.id.starts_with(service_step_prefix) || step.undo.empty()) return std::nullopt;
    const std::optional<net::HostPort> address = first_replicaof_address(step.action);
    const std::optional<net::HostPort> direct = first_replicaof_address(step.undo.front());
    if (!address || !direct) return std::nullopt;
    ServiceMove move{step.id.substr(service_step_prefix.size()), *address, *direct, {}};
    for (const Send::To& to : std::get<Send>(step.action).to) move.replicas.push_back(to.node);
    return move;
}

bool follows_planned_service(const Plan& plan, const redis::NodeView& replica) {
    return std::ranges::any_of(plan.steps, [&](const Step& step) {
        const std::optional<ServiceMove> move = service_move_of(step);
        return move && move->is_followed_by(replica);
    });
}

}  // namespace redisctl::changes
