#include "commands/inspect/forward_target.h"

#include "session/look.h"
#include "session/node_names.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl {

namespace {

ForwardTarget forward_target_in(const Look& seen, const std::vector<std::string>& named) {
    const std::string name = named.empty() ? seen.pictures.front().master : named.front();
    const fleet::Instance& instance = seen.found.inventory.instances.front();
    ForwardTarget target;
    for (const std::vector<fleet::Node>* nodes : {&instance.nodes, &instance.sentinels})
        if (const auto node = std::ranges::find(*nodes, name, &fleet::Node::name); node != nodes->end())
            target.node = *node;
    for (const topology::NodePicture& node : seen.pictures.front().nodes)
        if (node.name == name && node.view) target.role = node.view->role;
    return target;
}

}  // namespace

Result<ForwardTarget> first_forward_target(Context& context) {
    const std::vector<std::string>& named = context.globals().nodes;
    if (named.size() > 1)
        return fail(ErrorCode::usage, "more than one --node given", "the connection can go to only one node");
    TRY_ASSIGN(const Look seen, look_at_one(context));
    TRY(NodeNames::among(seen.found, {}, named));
    ForwardTarget target = forward_target_in(seen, named);
    if (target.node) return target;
    return fail(unknown_master(seen.pictures.front(), Hint::again("--node", "NODE")));
}

std::optional<ForwardTarget> poll_forward_target(Context& context, Millis interval) {
    context.look_until(Deadline::after(std::max(interval, Millis(2'000))));
    const Result<Look> seen = look(context);
    if (!seen || seen->pictures.size() != 1) return std::nullopt;
    return forward_target_in(*seen, context.globals().nodes);
}

}  // namespace redisctl
