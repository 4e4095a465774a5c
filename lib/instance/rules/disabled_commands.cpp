#include "rules/disabled_commands.h"

#include "base/hint.h"
#include "base/text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::rules {

namespace {

bool is_disabled_everywhere(const InstanceState& state, std::string_view command) {
    const auto lacks_it = [&](const NodeState& node) { return ability(node, command) == model::Ability::missing; };
    const auto may_have_it = [&](const NodeState& node) { return node.view && !lacks_it(node); };
    return std::ranges::any_of(state.nodes, lacks_it) && std::ranges::none_of(state.nodes, may_have_it);
}

// A command ends its line of a hint. `advice` gets its arguments, without the flags.
void replace_hinted_command(InstanceState& state, std::string_view command, std::string (*advice)(std::string_view)) {
    const std::string rendered = Hint(command).text();
    const std::string start = rendered.substr(0, rendered.find(command) + command.size());
    for (Finding& finding : state.findings) {
        if (finding.hint.find(start) == std::string::npos) continue;
        std::vector<std::string> lines;
        for (const std::string_view line : split(finding.hint, '\n')) {
            const size_t at = line.find(start);
            std::string& kept = lines.emplace_back(line.substr(0, at));
            if (at == std::string_view::npos) continue;
            if (kept.ends_with("&& ")) kept.clear();
            const std::string_view rest = line.substr(at + start.size());
            kept += advice(trim(rest.substr(0, std::min(rest.find(" --"), rest.find(" -n ")))));
        }
        finding.hint = fmt::to_string(fmt::join(lines, "\n"));
        finding.hint_command.clear();
    }
}

std::string advice_without_config(std::string_view setting) {
    return fmt::format("CONFIG is disabled, so set {} in the configuration file, or through your provider", setting);
}

std::string advice_without_replicaof(std::string_view /*arguments*/) {
    return "REPLICAOF is disabled, so fail over through your provider, or remove its rename-command";
}

}  // namespace

void replace_impossible_hints(InstanceState& state) {
    if (is_disabled_everywhere(state, "config|set")) replace_hinted_command(state, "config set", advice_without_config);
    // Sentinels may know the command's new name.
    if (state.sentinels.empty() && is_disabled_everywhere(state, "replicaof"))
        replace_hinted_command(state, "failover", advice_without_replicaof);
}

}  // namespace redisctl::rules
