#include "commands/change/heal_choice.h"

#include "changes/executor/divergent_writes.h"
#include "report/node_columns.h"
#include "report/sentences.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

std::string most_common_names(const std::map<std::string, int64_t>& counts) {
    constexpr size_t most_names = 2;
    std::vector<std::string> names;
    names.reserve(counts.size());
    for (const auto& [name, count] : counts) names.push_back(name);
    std::ranges::stable_sort(names, std::greater(), [&](const std::string& name) { return counts.at(name); });
    if (names.size() > most_names) {
        names.resize(most_names);
        names.emplace_back("…");
    }
    return fmt::to_string(fmt::join(names, ", "));
}

// "3 writes (SET on cart:*)"
std::string divergence_text(const changes::DivergentWrites& writes) {
    if (!changes::may_hold_writes(writes) && writes.whole) return "none";
    if (!writes.writes) return fmt::format("{} ({})", changes::amount_of(writes), writes.reason);
    if (writes.commands.empty()) return changes::amount_of(writes);
    const std::string keys = writes.prefixes.empty() ? "" : " on " + most_common_names(writes.prefixes);
    return fmt::format("{} ({}{})", changes::amount_of(writes), most_common_names(writes.commands), keys);
}

std::string writes_only_here(const std::string& master, const heal::Diagnosis& diagnosis) {
    const bool has_several_rivals = std::ranges::count(diagnosis.compared, master, &changes::DivergentWrites::node) > 1;
    std::vector<std::string> parts;
    for (const changes::DivergentWrites& writes : diagnosis.compared) {
        if (writes.node != master) continue;
        const std::string rival = has_several_rivals ? fmt::format("not on {}: ", writes.versus) : "";
        parts.push_back(rival + divergence_text(writes));
    }
    return fmt::to_string(fmt::join(parts, "; "));
}

}  // namespace

std::string master_choice_text(const output::Output& output, const InstanceState& state,
                               const heal::Diagnosis& diagnosis) {
    const std::vector<std::string>& masters = state.masters.claimed;
    const heal::OpenChoice& choice = diagnosis.choice;
    if (masters.size() < 2 || choice.nodes.empty() || diagnosis.checks.size() != 1) return {};
    const auto is_master = [&](const std::string& node) { return std::ranges::count(masters, node) > 0; };
    if (!std::ranges::all_of(choice.nodes, is_master)) return {};

    const std::vector<NodeColumn> columns = node_columns({"NODE", "REPLICAS", "KEYS"});
    output::Table table = table_of("", columns);
    table.columns.front().title = "MASTER";
    table.columns.push_back({"WRITES-ONLY-HERE"});
    for (const std::string& master : masters) {
        table.rows.push_back(row_of(columns, *state.node(master)));
        table.rows.back().emplace_back(writes_only_here(master, diagnosis));
    }
    std::string text = fmt::format("{} nodes are masters at the same time, and only one can stay.\n\n", masters.size());
    text += output::render_table(table, output::Detail::normal, output::Headers::shown, output.settings().out) + "\n";
    if (!choice.why_best.empty())
        text += screen_lines(output, "", fmt::format("Recommended: {} ({}).", choice.nodes.front(), choice.why_best));
    return text + screen_lines(output, "", "The writes of a master that you do not keep are saved to a file.");
}

}  // namespace redisctl
