#include "base/reasons.h"
#include "changes/plan/engines.h"
#include "checks/acl_rules.h"
#include "checks/check_names.h"
#include "promotion/checks/pre_checks_parts.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace redisctl::failover {

namespace {

// The commands depend on the engine. Both nodes also need those that finish a switch which fails midway.
std::vector<std::string_view> commands_for(const Pair& pair, bool master, Mode mode) {
    if (mode == Mode::emergency) return {"replicaof"};
    const bool fenced = pair.engine == engines::fenced || pair.engine == engines::sentinel;
    std::vector<std::string_view> names = {"replicaof", "psync"};
    if (master) {
        names.insert(names.end(), {"client|kill", "multi", "exec"});
        if (fenced) names.push_back("config|set");
        if (fenced && pair.options.hold)
            names.push_back("client|pause");
        else if (!fenced)
            names.insert(names.end(), {"failover", "client|pause"});
    } else {
        names.push_back("wait");
        if (pair.options.probe) names.push_back("set");
        if (!fenced) names.push_back("replconf");
    }
    return names;
}

std::string hint_for_missing_commands(const std::string& name, const NodeState& node,
                                      const std::vector<std::string_view>& missing) {
    const bool has_old_name =
        std::ranges::count(missing, "replicaof") > 0 && ability(node, "slaveof") == model::Ability::yes;
    if (!has_old_name || node.view->link_up != false) return "check its configuration for rename-command";
    return fmt::format("promote the replica with the most data by hand, and point the others at it: {}",
                       Hint("cli", "--node", name, "--", "SLAVEOF", "NO", "ONE"));
}

void check_commands_of(const std::string& name, const NodeState& node, const std::vector<std::string_view>& needed,
                       Checks& out) {
    Verdicts commands(out, "commands", name, "all available");
    if (!node.view) return commands.unknown(node.view.error());
    std::vector<std::string_view> missing, denied, unknown;
    for (const std::string_view command : needed) {
        const model::Ability can = ability(node, command);
        if (can == model::Ability::missing) missing.push_back(command);
        if (can == model::Ability::denied) denied.push_back(command);
        if (can == model::Ability::unknown) unknown.push_back(command);
    }
    // Without the ACL command, no permission would make the answer readable.
    const bool is_acl_disabled = !node.users && node.users.error().reason == "UNKNOWN_COMMAND";
    if (!missing.empty())
        commands.hint(hint_for_missing_commands(name, node, missing))
            .block(fmt::format("renamed or disabled: {}", fmt::join(missing, ", ")));
    else if (!denied.empty())
        commands.hint(grant_acl_rules(node))
            .block(fmt::format("not allowed for {}: {}", node.own_user, fmt::join(denied, ", ")));
    else if (!unknown.empty() && is_acl_disabled && !node.abilities.empty())
        commands.warn_unknown("the commands exist, but ACL is disabled, so your permission to run them is unverified");
    else if (!unknown.empty())
        commands.hint(grant_acl_rules(node))
            .unknown(fmt::format("the server does not report {}", fmt::join(unknown, ", ")));
    else
        commands.good_if(true, "all");
}

}  // namespace

void check_commands(const Pair& pair, Checks& out, Mode mode) {
    const bool skips_broken_replicas = mode == Mode::planned && pair.needs == Needs::master_and_target;
    for (const NodeState& node : pair.state.nodes) {
        const std::string& name = node.name;
        if (name == pair.target_name)
            check_commands_of(name, node, commands_for(pair, false, mode), out);
        else if (name == pair.master_name() && mode == Mode::planned)
            check_commands_of(name, node, commands_for(pair, true, mode), out);
        else if (node.view && (!skips_broken_replicas || why_cannot_follow(node).empty()))
            check_commands_of(name, node, {"replicaof"}, out);
    }
}

void check_sentinels_agree(const InstanceState& state, const std::string& master, Checks& out) {
    if (state.sentinels.empty()) return;
    std::vector<std::string> others;
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.master_node != master)
            others.push_back(!sentinel.view
                                 ? fmt::format("{} does not respond", sentinel.name)
                                 : fmt::format("{} reports {} as the master", sentinel.name,
                                               sentinel.master_node.empty() ? "another node" : sentinel.master_node));
    Verdicts(out, "sentinels-agree", {}, "most Sentinels agree on this master",
             "wait until the failover ends: " + Hint("sentinel"))
        .good_if(others.size() * 2 < state.sentinels.size(), join_or(others, "all"));
}

void check_replicas_agree(const InstanceState& state, const std::string& master, Checks& out) {
    size_t replicas = 0;
    std::vector<std::string> others;
    for (const model::Witness& witness : state.witnesses) {
        if (witness.source != "role" || witness.by == master) continue;
        replicas++;
        if (witness.says != master) others.push_back(fmt::format("{} replicates from {}", witness.by, witness.says));
    }
    Verdicts(out, "replicas-agree", {}, "at least half of the replicas replicate from the master", Hint("heal"))
        .good_if(others.size() * 2 <= replicas, join_or(others, "all"));
}

void check_surroundings(const Pair& pair, Checks& out) {
    check_commands(pair, out, Mode::planned);
    check_other_nodes(pair, out);
    check_address(pair.state, pair.target_name, out);
    check_other_operations(pair.state, out);
    check_sentinels(pair, out);
    check_cluster_mode(pair.state, out);
}

}  // namespace redisctl::failover
