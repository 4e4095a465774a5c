#include "checks/check_names.h"
#include "promotion/checks/pre_checks_parts.h"
#include "promotion/election.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl::failover {

namespace {

// Each Sentinel's word about one replica; those that say the same are told together.
std::string words_about(const Outlook& outlook, const std::string& node) {
    std::vector<std::pair<std::string, std::vector<std::string>>> by_word;
    for (const Election& one : outlook.elections) {
        const auto passed = one.passed_over.find(node);
        const std::string word = !one.obstacle.empty()             ? one.obstacle
                                 : passed != one.passed_over.end() ? passed->second
                                 : one.choice == node              ? "it would promote this replica"
                                                                   : fmt::format("it prefers {}", one.choice);
        auto same = std::ranges::find_if(by_word, [&](const auto& each) { return each.first == word; });
        if (same == by_word.end()) same = by_word.insert(by_word.end(), {word, {}});
        same->second.push_back(one.sentinel);
    }
    std::vector<std::string> parts;
    for (const auto& [word, sentinels] : by_word)
        parts.push_back(fmt::format("{}: {}", fmt::join(sentinels, ", "), word));
    return fmt::format("{}", fmt::join(parts, "; "));
}

void check_each_replica(const InstanceState& state, const Outlook& outlook, Checks& out) {
    for (const NodeState& node : state.nodes) {
        if (node.name == state.masters.current) continue;
        const bool could =
            std::ranges::any_of(outlook.elections, [&](const Election& one) { return one.could_promote(node.name); });
        Verdicts(out, check_names::sentinel_candidate, node.name, "eligible for promotion by a Sentinel")
            .warn_unless(could, words_about(outlook, node.name));
    }
}

// Two failovers beside each other make two masters.
void check_calm(const Outlook& outlook, const SwitchOptions& options, Checks& out) {
    Verdicts calm(out, check_names::sentinel_calm, {}, "no Sentinel failover is in progress",
                  fmt::format("wait until it ends: {}; then run the command again", Hint("status")));
    // What has not begun while it was waited for is not waited for again.
    if (!outlook.awaited || (options.waited && !outlook.awaited->begun)) return calm.good_if(true, outlook.idle);
    const std::string value =
        fmt::format("{}: up to {} s", outlook.awaited->what, outlook.awaited->at_most.count() / 1000);
    if (!options.only_plan) return calm.block(value);
    calm.hint("redisctl waits for the Sentinels before making any change").warn(value);
}

}  // namespace

void check_sentinels_in_emergency(const InstanceState& state, const SwitchOptions& options, const std::string& target,
                                  Checks& out) {
    check_listed_once(state, target, Mode::emergency, out);
    if (!watched_by_sentinels(state)) {
        if (state.sentinels.empty())
            return check_no_sentinels(state, out, "specify a reachable Sentinel: --sentinel HOST:PORT");
        std::vector<std::string> silent;
        for (const SentinelState& sentinel : state.sentinels)
            silent.push_back(fmt::format("{}: {}", sentinel.name, shown(sentinel.details.error())));
        return Verdicts(out, "sentinels-silent", {}, "at least one Sentinel responds",
                        "start a Sentinel, or use --override sentinels-silent to promote without the Sentinels. If "
                        "they choose another master when they come back, run this command again: " +
                            Hint("failover"))
            .block(fmt::format("{}", fmt::join(silent, "; ")));
    }
    const Outlook seen = outlook(state);
    check_calm(seen, options, out);
    check_each_replica(state, seen, out);
    const std::string promoter = promoter_of(seen, target);
    Verdicts sentinels(out, check_names::sentinels, target, "promotion by a Sentinel",
                       "the replica is promoted without the Sentinels, and every Sentinel that responds is notified");
    sentinels.warn_unless(!promoter.empty(),
                          promoter.empty() ? "no Sentinel can promote it" : fmt::format("{} can", promoter));
}

}  // namespace redisctl::failover
