#include "failover/engine_choice.h"

#include "base/text.h"
#include "changes/plan/engines.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl::failover {

using redis::NodeView;

namespace {

bool has_valkey_9_sentinel(const Facts& facts) {
    return std::ranges::any_of(facts.sentinels, [](const SentinelFacts& sentinel) {
        return sentinel.word && sentinel.word->server == "valkey" && at_least(sentinel.word->version, "9.0") == true;
    });
}

bool can_sentinels_promote(const Facts& facts) {
    return std::ranges::all_of(facts.nodes, [](const NodeFacts& node) {
        return !node.view ||
               (node.settings && ability(node, "config|set") == Ability::yes && why_no_orders(node).empty());
    });
}

EngineChoice engine_without_sentinels(const Facts& facts, const SwitchOptions& options, std::string_view target) {
    if (options.engine == engines::failover_command) return {engines::failover_command};
    const std::string no_command = why_no_failover_command(facts, target, options.overrides);
    if (!no_command.empty()) return {engines::fenced, {"FAILOVER is not used: " + no_command}};
    if (options.engine == engines::fenced) return {engines::fenced};
    return {engines::failover_command};
}

EngineChoice engine_with_sentinels(const Facts& facts, const SwitchOptions& options, std::string_view target) {
    if (options.engine == engines::sentinel_ahead || options.engine == engines::sentinel_coordinated)
        return {options.engine};
    if (!options.engine.empty() || options.hold) return {engines::sentinel};

    const std::string no_command = why_no_failover_command(facts, target, options.overrides);
    if (!no_command.empty()) return {engines::sentinel, {"FAILOVER is not used: " + no_command}};
    // On plain hosts, such a script often moves the clients' address, and acts only on the leading Sentinel.
    if (has_reconfig_script(facts) && !facts.kubernetes && can_sentinels_promote(facts))
        return {engines::sentinel,
                {"a Sentinel performs the failover, so that it runs its client-reconfig-script as the leader"}};
    const std::string no_hello = why_no_hello(facts);
    if (no_hello.empty()) return {engines::sentinel_ahead};

    const std::string note =
        "a Sentinel performs the failover, because redisctl cannot notify the Sentinels: " + no_hello;
    if (!has_valkey_9_sentinel(facts)) return {engines::sentinel, {note}};
    const std::string no_coordination = why_no_coordination(facts, target, options.overrides);
    if (no_coordination.empty()) return {engines::sentinel_coordinated};
    return {engines::sentinel, {note, "COORDINATED is not used: " + no_coordination}};
}

}  // namespace

EngineChoice choose_engine(const Facts& facts, const SwitchOptions& options, std::string_view target) {
    if (watched_by_sentinels(facts)) return engine_with_sentinels(facts, options, target);
    return engine_without_sentinels(facts, options, target);
}

std::string why_no_failover_command(const Facts& facts, std::string_view target,
                                    const std::vector<std::string>& overrides) {
    for (const std::string_view name : {std::string_view(facts.master), target}) {
        const NodeView* view = facts.view_of(name);
        if (view == nullptr) return fmt::format("{} does not respond", name);
        if (at_least(view->version, "6.2") != true)
            return fmt::format("{} has version {}, but FAILOVER needs 6.2", name, view->version);
    }
    if (is_listed_via_sidecar(facts, target))
        return fmt::format("{} lists {} under the address of a sidecar proxy", facts.master, target);
    const NodeFacts &master = *facts.find(facts.master), &replica = *facts.find(target);
    const auto lacking = [](const NodeFacts& node, std::string_view name, std::string_view command) -> std::string {
        const Ability can = ability(node, lower(command));
        if (can == Ability::missing)
            return fmt::format("{} does not support {}: it is renamed or disabled", name, command);
        if (can == Ability::denied) return fmt::format("{} does not allow {} for user {}", name, command, node.user);
        return can == Ability::yes ? "" : fmt::format("{} does not report whether {} is allowed", name, command);
    };
    if (std::string why = lacking(master, facts.master, "FAILOVER"); !why.empty()) return why;
    // Without GETACK to the replica the writers wait for up to a second.
    if (std::string why = lacking(replica, target, "REPLCONF"); !why.empty()) return why;
    if (std::ranges::count(overrides, "modules") > 0) return {};
    if (!master.modules) return fmt::format("{} does not report its modules", facts.master);
    if (!master.modules->empty())
        return fmt::format("{} has modules that may write in the background: {}", facts.master,
                           fmt::join(*master.modules, ", "));
    return {};
}

bool has_reconfig_script(const Facts& facts) {
    return std::ranges::any_of(facts.sentinels, [](const SentinelFacts& sentinel) {
        return sentinel.word && std::ranges::count(sentinel.word->master.scripts, "client-reconfig-script") > 0;
    });
}

std::string why_no_hello(const Facts& facts) {
    for (const SentinelFacts& sentinel : facts.sentinels)
        if (!sentinel.hello_refusal.empty()) return fmt::format("{}: {}", sentinel.name, sentinel.hello_refusal);
    return {};
}

std::string missing_sentinel_rights(const Facts& facts) {
    const NodeFacts* master = facts.find(facts.master);
    std::string rules;
    for (const char* command : {"failover", "client|pause", "client|unpause"}) {
        const bool known = master != nullptr && master->sentinel_abilities.contains(command);
        if (!known || master->sentinel_abilities.find(command)->second != Ability::yes)
            rules += fmt::format("{}+{}", rules.empty() ? "" : " ", command);
    }
    return rules;
}

std::string why_no_coordination(const Facts& facts, std::string_view target,
                                const std::vector<std::string>& overrides) {
    for (const SentinelFacts& sentinel : facts.sentinels) {
        if (!sentinel.word) return fmt::format("{} does not respond", sentinel.name);
        const std::string& version = sentinel.word->version;
        if (sentinel.word->server != "valkey" || at_least(version, "9.0") != true)
            return fmt::format("{} is {} {}, but COORDINATED needs Valkey 9.0", sentinel.name, sentinel.word->server,
                               version);
        if (version == "9.1.0")
            return fmt::format("{} runs Valkey 9.1.0, which crashes when its connection to the old master is closed",
                               sentinel.name);
    }
    if (std::string why = why_no_failover_command(facts, target, overrides); !why.empty()) return why;
    const NodeFacts& master = *facts.find(facts.master);
    if (master.sentinel_abilities.empty())
        return fmt::format("{} does not report the Sentinels' permissions", facts.master);
    const std::string rules = missing_sentinel_rights(facts);
    if (rules.empty()) return {};
    return fmt::format("the Sentinels lack the ACL permissions {} on {} (user {})", rules, facts.master,
                       fmt::join(master.company->sentinel_users, ", "));
}

}  // namespace redisctl::failover
