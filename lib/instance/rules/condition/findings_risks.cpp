// What a healthy system risks: writes that a failover loses, data that anybody can delete.
#include "base/text.h"
#include "model/instance_state.h"
#include "rules/condition/findings.h"

#include <fmt/format.h>

#include <algorithm>

namespace redisctl::rules {

namespace {

// The longest time that any Sentinel waits before it reports the master as down.
std::optional<int64_t> seconds_until_noticed(const InstanceState& state) {
    int64_t longest = 0;
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.master) longest = std::max(longest, sentinel.master->down_after_ms.value_or(0));
    return longest > 0 ? std::optional((longest + 999) / 1000) : std::nullopt;
}

// With one replica, the setting would stop all writes whenever that replica is down.
void about_lost_writes(Findings& out, const InstanceState& state) {
    const bool others_promote =
        !state.sentinels.empty() || state.traits().has_sentinels() || state.traits().has_operator();
    const std::optional<size_t> master = state.index_of(state.masters.current);
    if (!others_promote || !master || !state.nodes[*master].view) return;
    if (state.nodes[*master].number("min-replicas-to-write") != 0) return;
    const auto linked = std::ranges::count_if(
        state.nodes, [](const NodeState& node) { return node.is_replica() && node.view->link_up == true; });
    if (linked < 2) return;
    const std::optional<int64_t> seconds = seconds_until_noticed(state);
    out.add(Severity::info, "FAILOVER_CAN_LOSE_WRITES", state.masters.current,
            fmt::format("min-replicas-to-write is 0: if {} is cut off from its replicas, it keeps accepting writes, "
                        "which a failover {}then discards",
                        state.masters.current, seconds ? fmt::format("(after {} s) ", *seconds) : ""),
            out.command("config set", "min-replicas-to-write", "1"));
}

// A failover needs a majority of the Sentinels, which one of two is not.
void about_few_sentinels(Findings& out, const InstanceState& state) {
    int64_t count = std::ssize(state.sentinels);
    for (const SentinelState& sentinel : state.sentinels) {
        // It may know peers that were not named.
        if (!sentinel.master) return;
        count = std::max(count, sentinel.group.voters);
    }
    if (count == 0 || count >= 3) return;
    out.add(Severity::warning, "FEW_SENTINELS", "",
            fmt::format("the instance has only {}: if one fails together with the master, there is no failover",
                        counted(count, "Sentinel")),
            "run three Sentinels, each on its own machine");
}

// With a chart or an operator, a password that is set only on the servers is lost when the pods are replaced.
std::string password_hint_text(const Findings& out, const InstanceState& state) {
    const std::string_view values = state.traits().password_values;
    if (!state.ns.empty() && !values.empty())
        return fmt::format("{} {}", Hint::helm("upgrade", state.name, "CHART", "-n", state.ns, "--reuse-values"),
                           values);
    if (!state.ns.empty() && state.traits().has_operator())
        return out.kubectl("patch redisfailover", state.name, "--type", "merge", "-p",
                           R"({"spec":{"auth":{"secretPath":"SECRET"}}})");
    return out.command("password rotate", "--new-password-file", "FILE");
}

void about_password(Findings& out, const InstanceState& state, const std::vector<std::string>& open) {
    if (open.empty()) return;
    out.add(Severity::info, "NO_PASSWORD", open.size() == 1 ? open.front() : "",
            fmt::format("{} need{} no password: any client that reaches the port can read and delete all keys",
                        some_of(open), open.size() == 1 ? "s" : ""),
            password_hint_text(out, state));
}

}  // namespace

void find_about_risks(Findings& out, const InstanceState& state, const Surroundings& surroundings) {
    about_lost_writes(out, state);
    about_few_sentinels(out, state);
    about_password(out, state, surroundings.open_nodes);
}

}  // namespace redisctl::rules
