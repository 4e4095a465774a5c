#include "commands/inspect/forward_target.h"

#include "observe/observe.h"
#include "session/node_names.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl {

namespace {

ForwardTarget forward_target_in(const Observation& seen, const std::vector<std::string>& named) {
    const std::string name = named.empty() ? seen.state().masters.agreed : named.front();
    const InstanceState& state = seen.state();
    ForwardTarget target;
    if (const ProcessState* process = state.process(name)) target.node = *process;
    for (const NodeState& node : seen.state().nodes)
        if (node.name == name && node.view) target.role = node.view->role;
    return target;
}

}  // namespace

Result<ForwardTarget> first_forward_target(Context& context) {
    const std::vector<std::string>& named = context.globals().nodes;
    if (named.size() > 1)
        return fail(ErrorCode::usage, "more than one --node given", "the connection can go to only one node");
    TRY_ASSIGN(const Observation seen, observe::observe(context, {.scope = observe::Scope::one}));
    TRY(NodeNames::among(seen.found, {}, named));
    ForwardTarget target = forward_target_in(seen, named);
    if (target.node) return target;
    return fail(observe::unknown_master(seen.state(), Hint::again("--node", "NODE")));
}

std::optional<ForwardTarget> poll_forward_target(Context& context, Millis interval) {
    context.look_until(Deadline::after(std::max(interval, Millis(2'000))));
    const Result<Observation> seen = observe::roles(context);
    if (!seen || seen->instances.size() != 1) return std::nullopt;
    return forward_target_in(*seen, context.globals().nodes);
}

}  // namespace redisctl
