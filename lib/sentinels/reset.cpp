#include "sentinels/reset.h"

#include "changes/plan/steps.h"
#include "failover/checks/pre_checks.h"
#include "failover/checks/pre_checks_parts.h"
#include "topology/candidacy.h"
#include "topology/findings.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

namespace redisctl::sentinels {

namespace {

using topology::CouncilMember;
using topology::NodePicture;
using topology::Recalled;
using topology::rough_time;
using topology::SentinelPicture;
using topology::some_of;
using topology::Standing;

constexpr const char* quorum_left = "quorum-left";
constexpr int64_t hello_fresh_ms = 10'000;  // a Sentinel sends a hello every 2 s

bool is_stale(const Recalled& entry) {
    return entry.standing == Standing::ghost || entry.standing == Standing::crossed;
}

std::vector<const Recalled*> stale_entries(const CouncilMember& member) {
    std::vector<const Recalled*> gone;
    for (const auto* list : {&member.replicas, &member.sentinels})
        for (const Recalled& entry : *list)
            if (is_stale(entry)) gone.push_back(&entry);
    return gone;
}

// Sentinel adds every replica that the master lists (redis src/sentinel.c sentinelRefreshInstanceInfo).
bool found_again(const Recalled& replica, const GroupFacts& facts) {
    const NodePicture& master = *facts.master();
    for (const redis::AttachedReplica& line : master.view->replicas)
        if (line.host == replica.told.host && line.port == replica.told.port) return true;
    for (const NodePicture& node : facts.picture.nodes)
        if (node.name == replica.node && node.view && node.master_node == master.name &&
            node.view->link_up.value_or(false))
            return true;
    return false;
}

// The nodes that a reset would remove for good, although they are up or may come back.
std::vector<std::string> lost_by_reset(const GroupFacts& facts, size_t i) {
    const CouncilMember& member = facts.council.members[i];
    std::vector<std::string> lost;
    if (!facts.master() || !facts.master()->view) return lost;
    for (const Recalled& entry : member.replicas) {
        const std::string& name = entry.node.empty() ? entry.address : entry.node;
        if (is_stale(entry) || entry.node == facts.council.master || found_again(entry, facts)) continue;
        lost.push_back(entry.standing == Standing::silent
                           ? fmt::format("{} is not responding; if it comes back, the Sentinels will not reconfigure "
                                         "it as a replica of the master",
                                         name)
                           : fmt::format("{} is up, but {} does not list it", name, facts.council.master));
    }
    for (const Recalled& entry : member.sentinels) {
        const std::string& name = entry.node.empty() ? entry.address : entry.node;
        if (is_stale(entry) || entry.standing == Standing::silent) continue;
        const auto other = facts.index_of(entry.node);
        const bool sends_hello = other ? facts.council.members[*other].on_master
                                       : entry.told.hello_ms.value_or(hello_fresh_ms + 1) <= hello_fresh_ms;
        if (!sends_hello) lost.push_back(fmt::format("{} is not publishing hello messages on this master", name));
    }
    return lost;
}

int64_t highest_quorum(const GroupFacts& facts) {
    int64_t quorum = 1;
    for (size_t i = 0; i < facts.picture.sentinels.size(); i++)
        if (facts.council.members[i].on_master)
            quorum = std::max(quorum, facts.picture.sentinels[i].master->quorum.value_or(1));
    return quorum;
}

// The Sentinels that the user selected and that `matches` accepts.
std::vector<size_t> selected(const GroupFacts& facts, const ResetOptions& options, const auto& matches) {
    std::vector<size_t> sentinels;
    const auto& names = options.sentinels;
    for (size_t i = 0; i < facts.picture.sentinels.size(); i++)
        if ((names.empty() || std::ranges::count(names, facts.picture.sentinels[i].name) > 0) && matches(i))
            sentinels.push_back(i);
    return sentinels;
}

}  // namespace

std::vector<size_t> to_reset(const GroupFacts& facts, const ResetOptions& options) {
    return selected(facts, options, [&](size_t i) { return !stale_entries(facts.council.members[i]).empty(); });
}

std::vector<size_t> unreadable(const GroupFacts& facts, const ResetOptions& options) {
    return selected(facts, options,
                    [&](size_t i) { return facts.picture.sentinels[i].master && facts.council.members[i].error; });
}

std::map<std::string, std::string> silent_replicas(const GroupFacts& facts) {
    std::map<std::string, std::string> silent;
    for (size_t i = 0; i < facts.picture.sentinels.size(); i++) {
        const auto& master = facts.picture.sentinels[i].master;
        if (!master) continue;
        for (const Recalled& entry : facts.council.members[i].replicas)
            if (entry.standing == Standing::silent)
                silent.try_emplace(entry.node.empty() ? entry.address : entry.node,
                                   fmt::format("no response for {}; it is considered permanently down after {}. Until "
                                               "then, the Sentinels will reconfigure it as a replica if it comes back",
                                               rough_time(entry.told.silent_ms.value_or(0)),
                                               rough_time(topology::gone_after_ms(*master))));
    }
    return silent;
}

Result<std::vector<Check>> reset_checks(const GroupFacts& facts, const ResetOptions& options) {
    std::vector<Check> checks;
    check_stable(facts, checks);
    const auto on_master = std::ranges::count_if(
        facts.council.members, [](const CouncilMember& member) { return member.on_master && !member.error; });
    const int64_t quorum = highest_quorum(facts);
    Verdicts(checks, quorum_left, "", fmt::format("at least the quorum ({})", quorum), "start the missing Sentinels")
        .good_if(on_master - 1 >= quorum,
                 fmt::format("{} Sentinels remain available while one is being reset", on_master - 1));
    checks.back().overridable = true;
    for (const size_t i : unreadable(facts, options)) {
        const Error& error = *facts.council.members[i].error;
        Verdicts(checks, "memory", facts.picture.sentinels[i].name, "the Sentinel's list of nodes is readable",
                 error.hint)
            .unknown(error.message);
    }
    for (const size_t i : to_reset(facts, options)) {
        const SentinelPicture& sentinel = facts.picture.sentinels[i];
        const CouncilMember& member = facts.council.members[i];
        const bool connected = member.on_master && !is_unreachable(*sentinel.master);
        Verdicts(checks, "watches-master", sentinel.name,
                 "the Sentinel must be connected to the master (to rediscover the other nodes)", Hint("sentinel sync"))
            .good_if(connected, connected          ? "connected"
                                : member.on_master ? "not connected"
                                                   : "monitors " + member.watches);
        const std::vector<std::string> lost = lost_by_reset(facts, i);
        Verdicts(checks, "live-nodes", sentinel.name, "no running node is removed", Hint("sentinel", "replicas"))
            .good_if(lost.empty(), lost.empty() ? "none" : some_of(lost));
    }
    TRY(apply_overrides(checks, options.overrides, {quorum_left}));
    return checks;
}

Plan plan_reset(const GroupFacts& facts, const ResetOptions& options) {
    Plan plan = begin_sentinel_plan(facts, "sentinel reset");
    std::vector<Condition> settled;  // of the Sentinels that were reset earlier
    bool gone_replica = false;
    std::set<std::string> silent;  // Sentinels that do not answer, but whose pods exist
    for (const size_t i : to_reset(facts, options)) {
        const SentinelPicture& sentinel = facts.picture.sentinels[i];
        if (!sentinel.master) continue;
        const std::string& name = sentinel.master->name;
        SentinelForgot forgot{sentinel.name, name, {}};
        std::vector<std::string> gone;
        for (const Recalled* entry : stale_entries(facts.council.members[i])) {
            forgot.addresses.push_back(entry->address);
            gone.push_back(entry->standing == Standing::crossed ? fmt::format("{} ({})", entry->address, entry->node)
                           : entry->told.silent_ms              ? fmt::format("{} (no response for {})", entry->address,
                                                                              rough_time(*entry->told.silent_ms))
                                                                : entry->address);
        }
        for (const Recalled& entry : facts.council.members[i].sentinels)
            if (entry.standing == Standing::silent) silent.insert(entry.node);
        for (const Recalled& entry : facts.council.members[i].replicas)
            gone_replica |= entry.standing == Standing::ghost;
        Step& reset = add_step(plan, "reset-" + sentinel.name,
                               fmt::format("Reset {} to remove {}.", sentinel.name, some_of(gone)), sentinel.name,
                               Send{{{sentinel.name, {reset_words(name)}}}});
        reset.before = stable_conditions(facts);
        reset.before.insert(reset.before.end(), settled.begin(), settled.end());
        reset.after = reset.already = {forgot};
        // A reset cannot be undone, so the first one commits.
        reset.commits = settled.empty();
        reset.achieved = fmt::format("{} forgot {}", sentinel.name, some_of(gone));

        SentinelKnows knows = live_nodes(facts, i, name);
        knows.quorum = std::ranges::find(options.overrides, quorum_left) == options.overrides.end();
        add_discovery_step(plan, knows, options.timeout).after.emplace_back(forgot);
        settled.push_back(knows);
    }
    for (const std::string& name : silent)
        plan.notes.push_back(fmt::format(
            "{} is not responding and will also be removed; it will be added again when it comes back", name));
    if (gone_replica)
        plan.notes.emplace_back("if a removed replica comes back as a master, no Sentinel will demote it");
    if (facts.picture.traits().has_operator())
        plan.notes.emplace_back(
            "the operator resets all Sentinels at once if the number of replicas or Sentinels that they report differs "
            "from the RedisFailover spec");
    return plan;
}

}  // namespace redisctl::sentinels
