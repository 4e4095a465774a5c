#include "changes/runner/instance_argument.h"

#include "base/hint.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>

namespace redisctl::changes {

namespace {

// The node that a word could mean: by its name, its port, its host, or the first label of its host name.
const NodeState* node_called(const InstanceState& state, const std::string& word) {
    const auto node = std::ranges::find_if(state.nodes, [&](const NodeState& one) {
        if (one.name == word || std::to_string(one.address.port) == word) return true;
        return one.address.host == word || one.address.host.starts_with(word + ".");
    });
    return node == state.nodes.end() ? nullptr : &*node;
}

}  // namespace

Result<void> check_instance_argument(const Context& context, const InstanceState& state, const Plan& plan) {
    const InstanceArgument& argument = context.globals().instance_argument;
    const NodeState* named = node_called(state, argument.name);
    if (argument.master_flag.empty() || named == nullptr) return {};
    const std::string& new_master = plan.to.empty() ? plan.master : plan.to;
    if (new_master.empty() || new_master == state.masters.agreed) return {};
    // A switch away from the named node is unambiguous, and so is a repair that keeps it.
    const std::string& unambiguous = plan.from.empty() ? new_master : plan.from;
    if (named->name == unambiguous) return {};
    return fail(ErrorCode::usage, fmt::format("the argument {} is ambiguous", argument.name),
                "it selects the instance, not the new master",
                fmt::format("to make it the master: {}\nto leave the choice open: {}",
                            Hint::again(argument.master_flag, named->name), context.line_with({})));
}

}  // namespace redisctl::changes
