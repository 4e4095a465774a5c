#include "sentinels/sync.h"

#include "changes/executor/sentinel_conditions.h"
#include "changes/plan/steps.h"
#include "failover/pre_checks.h"
#include "topology/addresses.h"
#include "topology/findings.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace redisctl::sentinels {

namespace {

using redis::SentinelMaster;
using topology::SentinelPicture;
using topology::some_of;

// The word that more than half of them say; empty: there is none.
std::string majority(const std::map<std::string, size_t>& words, size_t of) {
    for (const auto& [word, count] : words)
        if (2 * count > of) return word;
    return {};
}

// What one has to do to agree.
struct Odd {
    size_t sentinel = 0;
    SentinelValues set, before;       // it watches the master, with other settings
    bool anew = false;                // it has to watch the master anew
    std::vector<SentinelMaster> old;  // what it watches now and is not to watch any more
};

std::vector<Odd> odd_ones(const CouncilFacts& facts, const Agreement& agreement) {
    std::vector<Odd> odd;
    for (size_t i = 0; i < facts.picture.sentinels.size(); i++) {
        const SentinelPicture& sentinel = facts.picture.sentinels[i];
        if (!sentinel.view) continue;
        Odd one;
        one.sentinel = i;
        if (facts.council.members[i].on_master && sentinel.master->name == agreement.name) {
            one.set = to_change(*sentinel.master, agreement.settings, one.before);
            if (!one.set.empty()) odd.push_back(std::move(one));
            continue;
        }
        one.anew = true;
        // What it watches besides under names of their own is somebody's, and left to it.
        for (const SentinelMaster& master : sentinel.view->masters)
            if (master.name == agreement.name ||
                (facts.council.members[i].on_master && master.name == sentinel.master->name))
                one.old.push_back(master);
        odd.push_back(std::move(one));
    }
    return odd;
}

// What they name is no vote against the master: a node that follows it by its own word, or an address where neither
// they nor we reach anybody, as after all pods got new ones.
std::map<std::string, size_t> out_of_date(const CouncilFacts& facts) {
    std::map<std::string, size_t> named;
    const auto& nodes = facts.picture.nodes;
    for (const SentinelPicture& sentinel : facts.picture.sentinels) {
        if (!sentinel.view || !sentinel.master || facts.council.master.empty()) continue;
        const std::string& flags = sentinel.master->flags;
        const bool lost = redis::has_flag(flags, "s_down") || redis::has_flag(flags, "disconnected");
        const auto node = std::ranges::find(nodes, sentinel.master_node, &topology::NodePicture::name);
        if (node == nodes.end() || !node->view) {
            if (lost) named["an address where nobody answers"]++;
        } else if (node->view->role == redis::Role::replica && !node->master_node.empty() &&
                   node->master_node == facts.council.master) {
            named[node->name + ", which follows it"]++;
        }
    }
    return named;
}

void check_majority(const CouncilFacts& facts, const Agreement& agreement, std::vector<Check>& out) {
    const auto answering = static_cast<size_t>(std::ranges::count_if(
        facts.picture.sentinels, [](const SentinelPicture& sentinel) { return sentinel.view.has_value(); }));
    const std::string master = facts.council.master.empty() ? "the master" : facts.council.master;
    std::string value = fmt::format("{} of {} Sentinels that answer watch {}", agreement.agreeing, answering, master);
    size_t for_it = agreement.agreeing;
    for (const auto& [what, count] : out_of_date(facts)) {
        for_it += count;
        value += fmt::format("; {} watch {}", count, what);
    }
    out.push_back(
        sentinel_check("majority", "", 2 * for_it > answering, value, "more than half of them", "redisctl sentinel"));
    out.back().overridable = !agreement.name.empty();
}

const std::vector<std::string_view>& sync_overrides() {
    static const std::vector<std::string_view> names{"majority", "scripts-elsewhere", "renamed-commands"};
    return names;
}

void check_one(const CouncilFacts& facts, const Agreement& agreement, const Odd& odd, std::vector<Check>& out) {
    const SentinelPicture& sentinel = facts.picture.sentinels[odd.sentinel];
    std::set<std::string> scripts;
    for (const SentinelMaster& master : odd.old) scripts.insert(master.scripts.begin(), master.scripts.end());
    out.push_back(sentinel_check("scripts", sentinel.name, scripts.empty(),
                                 scripts.empty() ? "none" : fmt::format("it has a {}", fmt::join(scripts, " and a ")),
                                 "no script, because SENTINEL REMOVE deletes it and SENTINEL SET may not restore it",
                                 "restart this Sentinel with its own configuration"));
    std::vector<std::string> lacks;
    for (const std::string& script : agreement.scripts)
        if (!scripts.contains(script)) lacks.push_back(script);
    out.push_back(sentinel_check(
        "scripts-elsewhere", sentinel.name, lacks.empty(),
        lacks.empty() ? "none" : fmt::format("the others have a {}", fmt::join(lacks, " and a ")),
        "no script that the others have and this one would lack", "restart this Sentinel with its own configuration"));
    out.back().overridable = true;
    const bool elsewhere = topology::is_loopback(agreement.host) && !sentinel.pod.empty();
    out.push_back(sentinel_check("address", sentinel.name, !elsewhere,
                                 fmt::format("{}:{}", agreement.host, agreement.port),
                                 "an address that all Sentinels can use", "redisctl sentinel"));
}

}  // namespace

const std::vector<std::string>& commands_of_sentinel() {
    static const std::vector<std::string> names{"PING",   "INFO",   "PUBLISH", "SUBSCRIBE", "SLAVEOF",
                                                "CONFIG", "CLIENT", "SCRIPT",  "MULTI",     "EXEC"};
    return names;
}

Agreement agreement_of(const CouncilFacts& facts, const std::string& like) {
    Agreement agreement;
    std::map<std::string, std::string> named;
    for (const SentinelPicture& sentinel : facts.picture.sentinels)
        if (sentinel.name == like && sentinel.master)
            for (const auto& [name, value] : settings_of(*sentinel.master)) named[name] = value;
    const auto& members = facts.council.members;
    const bool astray =
        std::none_of(members.begin(), members.end(), [](const auto& member) { return member.on_master; });
    size_t asked = 0;
    std::map<std::string, size_t> names, addresses, scripts;
    std::map<std::string, std::map<std::string, size_t>> values;
    for (size_t i = 0; i < facts.picture.sentinels.size(); i++) {
        const SentinelPicture& sentinel = facts.picture.sentinels[i];
        const bool of_ours = sentinel.view && sentinel.master && !sentinel.master_node.empty();
        if (!members[i].on_master && !(astray && of_ours)) continue;
        const SentinelMaster& master = *sentinel.master;
        asked++;
        if (members[i].on_master) agreement.agreeing++;
        names[master.name]++;
        if (members[i].on_master) addresses[fmt::format("{} {}", master.host, master.port.value_or(0))]++;
        for (const auto& [name, value] : settings_of(master)) values[name][value]++;
        for (const std::string& script : master.scripts) scripts[script]++;
    }
    agreement.name = majority(names, asked);
    if (agreement.name.empty()) agreement.undecided.emplace_back("the master's name");
    // The same node may have two addresses; the one that most say is good for all.
    const auto most = std::max_element(addresses.begin(), addresses.end(),
                                       [](const auto& a, const auto& b) { return a.second < b.second; });
    if (most != addresses.end()) {
        agreement.host = most->first.substr(0, most->first.find(' '));
        agreement.port = std::atoll(most->first.c_str() + most->first.find(' ') + 1);
    } else if (const topology::NodePicture* master = facts.master(); master && asked > 0) {
        const size_t colon = master->address.rfind(':');
        agreement.host = master->address.substr(0, colon);
        agreement.port = std::atoll(master->address.c_str() + colon + 1);
    }
    for (const auto& [name, said] : values) {
        const std::string value = majority(said, asked);
        if (!value.empty())
            agreement.settings[name] = value;
        else if (const auto chosen = named.find(name); chosen != named.end())
            agreement.settings[name] = chosen->second;
        else
            agreement.undecided.push_back(name);
    }
    for (const auto& [script, count] : scripts)
        if (2 * count > asked) agreement.scripts.push_back(script);
    return agreement;
}

bool in_step(const CouncilFacts& facts, const Agreement& agreement) {
    return agreement.undecided.empty() && odd_ones(facts, agreement).empty();
}

Result<std::vector<Check>> sync_checks(const CouncilFacts& facts, const Agreement& agreement, const SyncWish& options) {
    std::vector<Check> checks;
    check_calm(facts, checks);
    check_majority(facts, agreement, checks);
    const auto& members = facts.council.members;
    const auto right = std::ranges::find_if(members, [](const auto& member) { return member.on_master; });
    checks.push_back(sentinel_check(
        "settings", "", agreement.undecided.empty(),
        agreement.undecided.empty() ? "most Sentinels agree" : "no majority for " + some_of(agreement.undecided),
        "the same value on more than half of the Sentinels that watch the master",
        right == members.end()
            ? std::string("redisctl sentinel")
            : fmt::format("redisctl sentinel sync --like {}",
                          facts.picture.sentinels[static_cast<size_t>(right - members.begin())].name)));
    const std::vector<Odd> odd = odd_ones(facts, agreement);
    for (const Odd& one : odd)
        if (one.anew) check_one(facts, agreement, one, checks);
    if (std::any_of(odd.begin(), odd.end(), [](const Odd& one) { return one.anew; })) {
        const bool known = options.renamed.has_value();
        checks.push_back(sentinel_check(
            "renamed-commands", facts.council.master, known && options.renamed->empty(),
            !known                     ? "unknown: the master does not report it"
            : options.renamed->empty() ? "none"
                                       : "renamed on the master: " + some_of(*options.renamed),
            "none, because rename-command cannot be read back", "restart this Sentinel with its own configuration"));
        if (!known) checks.back().verdict = Verdict::unknown;
        checks.back().overridable = true;
    }
    TRY(apply_overrides(checks, options.overrides, sync_overrides()));
    return checks;
}

Plan plan_sync(const CouncilFacts& facts, const Agreement& agreement, const SyncWish& options) {
    Plan plan = begin_sentinel_plan(facts, "sentinel sync");
    for (const Odd& odd : odd_ones(facts, agreement)) {
        const std::string& name = facts.picture.sentinels[odd.sentinel].name;
        const SentinelWatches watches{name, agreement.name, agreement.host, agreement.port};
        if (!odd.anew) {
            add_settings_step(plan, facts.picture.sentinels[odd.sentinel], odd.set, odd.before,
                              " to the values of the majority");
            continue;
        }
        Monitor monitor{
            name, {}, agreement.name, agreement.host, agreement.port, agreement.settings, facts.council.master};
        std::string before = "nothing";
        const SentinelMaster* same_name = nullptr;
        for (const SentinelMaster& old : odd.old) {
            monitor.forget.push_back(old.name);
            before = fmt::format("{} at {}:{}", old.name, old.host, old.port.value_or(0));
            if (old.name == agreement.name) same_name = &old;
        }
        Step& watch = add_step(plan, "monitor-" + name,
                               fmt::format("Make {} watch {} at {}:{}. Currently it watches {}.", name, agreement.name,
                                           agreement.host, agreement.port, before),
                               name, monitor);
        watch.before = {same_name ? SentinelWatches{name, agreement.name, same_name->host, same_name->port.value_or(0)}
                                  : SentinelWatches{name, agreement.name, "", 0}};
        watch.after = watch.already = {watches, SentinelSettings{name, agreement.name, agreement.settings}};
        watch.undone = watch.before;
        if (odd.old.empty()) watch.undo = {Send{{{name, {{"SENTINEL", "REMOVE", agreement.name}}}}}};
        for (const SentinelMaster& old : odd.old)
            watch.undo.push_back(Monitor{name,
                                         {agreement.name},
                                         old.name,
                                         old.host,
                                         old.port.value_or(0),
                                         settings_of(old),
                                         facts.council.master});
        watch.achieved = fmt::format("{} watches {} at {}:{} (previously {})", name, agreement.name, agreement.host,
                                     agreement.port, before);

        const SentinelKnows knows = what_lives(facts, odd.sentinel, agreement.name);
        Step& found =
            add_step(plan, "find-" + name,
                     knows.replicas.empty() && knows.sentinels.empty()
                         ? fmt::format("Wait until {} is connected to enough others for a failover.", name)
                         : fmt::format("Wait until {} has found the {} replicas and {} other Sentinels that are up.",
                                       name, knows.replicas.size(), knows.sentinels.size()),
                     name, Wait{options.patience.count()});
        found.after = {knows};
        found.patience_ms = options.patience.count();
        // It watches the right master; the wrong one would be no better.
        found.essential = false;
        // One of ours that is a replica by now, as after all Sentinels were restarted, has no other side that greets.
        const auto& nodes = facts.picture.nodes;
        const auto watched =
            std::ranges::find(nodes, facts.picture.sentinels[odd.sentinel].master_node, &topology::NodePicture::name);
        const bool of_another = watched == nodes.end() || !watched->view || watched->view->role == redis::Role::master;
        if (same_name && of_another && !redis::has_flag(same_name->flags, "s_down") &&
            !redis::has_flag(same_name->flags, "disconnected"))
            plan.notes.push_back(
                fmt::format("the Sentinels of {}:{} may still list {}. As long as both masters are called {}, it finds "
                            "them again: reset both sides at once, or rename one master",
                            same_name->host, same_name->port.value_or(0), name, agreement.name));
        plan.notes.push_back(
            fmt::format("{} will log in to Redis as the default user (like the replicas if that user is off), because "
                        "its auth-user and auth-pass cannot be read back",
                        name));
    }
    if (facts.picture.traits().has_operator())
        plan.notes.emplace_back(
            "the operator restores the settings of the RedisFailover within 30 s: change them there");
    return plan;
}

}  // namespace redisctl::sentinels
