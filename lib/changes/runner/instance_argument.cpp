#include "changes/runner/instance_argument.h"

#include "base/hint.h"

#include <fmt/core.h>

#include <string>

namespace redisctl::changes {

Result<void> check_instance_argument(const Context& context, const InstanceState& state, const Plan& plan) {
    const InstanceArgument& argument = context.globals().instance_argument;
    if (argument.master_flag.empty() || state.node(argument.name) == nullptr) return {};
    const std::string& new_master = plan.to.empty() ? plan.master : plan.to;
    if (new_master.empty() || new_master == state.masters.agreed) return {};
    // A switch away from the named node is unambiguous, and so is a repair that keeps it.
    const std::string& unambiguous = plan.from.empty() ? new_master : plan.from;
    if (argument.name == unambiguous) return {};
    return fail(ErrorCode::usage, fmt::format("the argument {} is ambiguous", argument.name),
                "it selects the instance, not the new master",
                fmt::format("to make it the master: {}\nto leave the choice open: {}",
                            Hint::again(argument.master_flag, argument.name), context.line_with({})));
}

}  // namespace redisctl::changes
