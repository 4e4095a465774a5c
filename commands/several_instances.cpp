#include "commands/several_instances.h"

#include "output/ask.h"
#include "report/consent.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include <unistd.h>

namespace redisctl {

bool asks_for_several_instances(const Globals& globals) {
    const auto is_typed = [&](const char* flag) { return std::ranges::count(globals.system_flags, flag) == 0; };
    return (globals.all_namespaces && is_typed("--all-namespaces")) ||
           (!globals.selector.empty() && is_typed("--selector")) || (!globals.nodes.empty() && is_typed("--node"));
}

Error several_instances_error(const std::string& message, const std::vector<InstanceState>& instances) {
    std::vector<std::string> names(instances.size());
    std::ranges::transform(instances, names.begin(), &InstanceState::full_name);
    return {ErrorCode::refused, message, fmt::format("available instances: {}", fmt::join(names, ", ")),
            Hint::again("--instance", "NAME"), "SEVERAL_INSTANCES"};
}

Result<void> confirm_several_instances(const std::string& what, const std::set<std::string>& instances) {
    const std::string with_yes = Hint::again("--yes");
    if (instances.size() < 2 || ::isatty(STDIN_FILENO) != 1 || !output::can_ask(with_yes)) return {};
    const std::string question =
        fmt::format("{} will run on {} instances: {}.\nContinue?", what, instances.size(), fmt::join(instances, ", "));
    TRY_ASSIGN(const bool is_confirmed, ask_yes_no(question, with_yes));
    if (is_confirmed) return {};
    return fail(Error{ErrorCode::refused, "not confirmed", "nothing was changed",
                      "to choose one instance: " + Hint::again("--instance", "NAME"), "NOT_CONFIRMED"});
}

}  // namespace redisctl
