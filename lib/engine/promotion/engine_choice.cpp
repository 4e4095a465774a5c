#include "promotion/engine_choice.h"

#include "base/text.h"
#include "changes/plan/engines.h"
#include "model/replication.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl::failover {

using redis::NodeView;

namespace {

bool has_valkey_9_sentinel(const InstanceState& state) {
    return std::ranges::any_of(state.sentinels, [](const SentinelState& sentinel) {
        return sentinel.details && sentinel.details->server == "valkey" &&
               model::at_least(sentinel.details->version, "9.0") == true;
    });
}

bool can_sentinels_promote(const InstanceState& state) {
    return std::ranges::all_of(state.nodes, [](const NodeState& node) {
        return !node.view || (node.settings && ability(node, "config|set") == model::Ability::yes &&
                              why_refuses_sentinels(node).empty());
    });
}

EngineChoice engine_without_sentinels(const InstanceState& state, const SwitchOptions& options,
                                      std::string_view target) {
    if (options.engine == engines::failover_command) return {engines::failover_command};
    const std::string no_command = why_no_failover_command(state, target, options.overrides);
    if (!no_command.empty()) return {engines::fenced, {"FAILOVER is not used: " + no_command}};
    if (options.engine == engines::fenced) return {engines::fenced};
    return {engines::failover_command};
}

EngineChoice engine_with_sentinels(const InstanceState& state, const SwitchOptions& options, std::string_view target) {
    if (options.engine == engines::sentinel_ahead || options.engine == engines::sentinel_coordinated)
        return {options.engine};
    if (!options.engine.empty() || options.hold) return {engines::sentinel};

    const std::string no_command = why_no_failover_command(state, target, options.overrides);
    if (!no_command.empty()) return {engines::sentinel, {"FAILOVER is not used: " + no_command}};
    // On plain hosts, such a script often moves the clients' address, and acts only on the leading Sentinel.
    if (has_reconfig_script(state) && !state.kubernetes && can_sentinels_promote(state))
        return {engines::sentinel,
                {"a Sentinel performs the failover, so that it runs its client-reconfig-script as the leader"}};
    const std::string no_hello = why_no_hello(state);
    if (no_hello.empty()) return {engines::sentinel_ahead};

    const std::string note =
        "a Sentinel performs the failover, because redisctl cannot notify the Sentinels: " + no_hello;
    if (!has_valkey_9_sentinel(state)) return {engines::sentinel, {note}};
    const std::string no_coordination = why_no_coordination(state, target, options.overrides);
    if (no_coordination.empty()) return {engines::sentinel_coordinated};
    return {engines::sentinel, {note, "COORDINATED is not used: " + no_coordination}};
}

}  // namespace

EngineChoice choose_engine(const InstanceState& state, const SwitchOptions& options, std::string_view target) {
    if (watched_by_sentinels(state)) return engine_with_sentinels(state, options, target);
    return engine_without_sentinels(state, options, target);
}

std::string why_no_failover_command(const InstanceState& state, std::string_view target,
                                    const std::vector<std::string>& overrides) {
    for (const std::string_view name : {std::string_view(state.masters.current), target}) {
        const NodeView* view = state.view_of(name);
        if (view == nullptr) return fmt::format("{} does not respond", name);
        if (model::at_least(view->version, "6.2") != true)
            return fmt::format("{} has version {}, but FAILOVER needs 6.2", name, view->version);
    }
    if (is_listed_via_sidecar(state, target))
        return fmt::format("{} lists {} under the address of a sidecar proxy", state.masters.current, target);
    const NodeState &master = *state.node(state.masters.current), &replica = *state.node(target);
    const auto lacking = [](const NodeState& node, std::string_view name, std::string_view command) -> std::string {
        const model::Ability can = ability(node, lower(command));
        if (can == model::Ability::missing)
            return fmt::format("{} does not support {}: it is renamed or disabled", name, command);
        if (can == model::Ability::denied)
            return fmt::format("{} does not allow {} for user {}", name, command, node.own_user);
        return can == model::Ability::yes ? "" : fmt::format("{} does not report whether {} is allowed", name, command);
    };
    if (std::string why = lacking(master, state.masters.current, "FAILOVER"); !why.empty()) return why;
    // Without GETACK to the replica the writers wait for up to a second.
    if (std::string why = lacking(replica, target, "REPLCONF"); !why.empty()) return why;
    if (std::ranges::count(overrides, "modules") > 0) return {};
    if (!master.writing_modules) return fmt::format("{} does not report its modules", state.masters.current);
    if (!master.writing_modules->empty())
        return fmt::format("{} has modules that may write in the background: {}", state.masters.current,
                           fmt::join(*master.writing_modules, ", "));
    return {};
}

bool has_reconfig_script(const InstanceState& state) {
    return std::ranges::any_of(state.sentinels, [](const SentinelState& sentinel) {
        return sentinel.details && std::ranges::count(sentinel.details->master.scripts, "client-reconfig-script") > 0;
    });
}

std::string why_no_hello(const InstanceState& state) {
    for (const SentinelState& sentinel : state.sentinels)
        if (!sentinel.hello_refusal.empty()) return fmt::format("{}: {}", sentinel.name, sentinel.hello_refusal);
    return {};
}

std::string missing_sentinel_rights(const InstanceState& state) {
    const NodeState* master = state.node(state.masters.current);
    std::string rules;
    for (const char* command : {"failover", "client|pause", "client|unpause"}) {
        const bool known = master != nullptr && master->sentinel_abilities.contains(command);
        if (!known || master->sentinel_abilities.find(command)->second != model::Ability::yes)
            rules += fmt::format("{}+{}", rules.empty() ? "" : " ", command);
    }
    return rules;
}

std::string why_no_coordination(const InstanceState& state, std::string_view target,
                                const std::vector<std::string>& overrides) {
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.details) return fmt::format("{} does not respond", sentinel.name);
        const std::string& version = sentinel.details->version;
        if (sentinel.details->server != "valkey" || model::at_least(version, "9.0") != true)
            return fmt::format("{} is {} {}, but COORDINATED needs Valkey 9.0", sentinel.name, sentinel.details->server,
                               version);
        // The fix is valkey pull request 4068, in sentinelKillClients.
        if (model::at_least(version, "9.0.5") != true || version == "9.1.0")
            return fmt::format("{} runs Valkey {}, which crashes when its connection to the old master is closed",
                               sentinel.name, version);
    }
    if (std::string why = why_no_failover_command(state, target, overrides); !why.empty()) return why;
    const NodeState& master = *state.node(state.masters.current);
    if (master.sentinel_abilities.empty())
        return fmt::format("{} does not report the Sentinels' permissions", state.masters.current);
    const std::string rules = missing_sentinel_rights(state);
    if (rules.empty()) return {};
    return fmt::format("the Sentinels lack the ACL permissions {} on {} (user {})", rules, state.masters.current,
                       fmt::join(master.connections->sentinel_users, ", "));
}

std::string choose_migration_engine(const InstanceState& state, const std::string& target,
                                    const SwitchOptions& options) {
    // Each Sentinel must know a peer, because its hello is sent in a peer's name.
    const bool all_accept_hellos =
        state.sentinels.size() > 1 && std::ranges::all_of(state.sentinels, [](const auto& one) {
            return one.details && one.details->memory && !one.details->memory->sentinels.empty();
        });
    const bool by_servers =
        options.engine != engines::fenced && why_no_failover_command(state, target, options.overrides).empty();
    return all_accept_hellos && by_servers ? engines::sentinel_ahead : engines::sentinel;
}

}  // namespace redisctl::failover
