#include "sentinels/sync.h"

#include "base/text.h"
#include "changes/executor/sentinel_conditions.h"
#include "changes/plan/steps.h"
#include "checks/verdicts.h"
#include "model/addresses.h"
#include "rules/findings.h"
#include "rules/sentinel_links.h"
#include "rules/sync_hint.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace redisctl::sentinels {

namespace {

using redis::SentinelMaster;

constexpr const char* restart_hint = "restart this Sentinel with its own configuration";

// The value that has more than half of the votes; empty if there is none.
std::string majority(const std::map<std::string, size_t>& votes, size_t total) {
    for (const auto& [value, count] : votes)
        if (2 * count > total) return value;
    return {};
}

// What one Sentinel must change to agree with the majority.
struct Correction {
    size_t sentinel = 0;
    SentinelValues set, before;       // if it watches the master with other settings
    bool by_hello = false;            // it monitors an outdated address, which a hello corrects
    bool remonitor = false;           // it needs SENTINEL MONITOR
    std::vector<SentinelMaster> old;  // the masters that it must stop watching
};

// The Sentinel's entry for the real master, if it lists that node as a replica.
const redis::Remembered* entry_of_master(const InstanceState& state, const SentinelMaster& monitored) {
    const auto& replicas = monitored.memory->replicas;
    const auto entry = std::ranges::find(replicas, expected_master(state)->view->run_id, &redis::Remembered::id);
    return entry == replicas.end() ? nullptr : &*entry;
}

// A hello keeps the Sentinel's settings, and outranks its peers; after MONITOR their higher epoch would win. It spreads
// to all peers, so it must never reach the Sentinels of another instance.
bool can_correct_by_hello(const InstanceState& state, const SentinelState& sentinel, const Agreement& agreement) {
    if (!sentinel.master || !sentinel.master->memory || sentinel.master->name != agreement.name) return false;
    if (expected_master(state) == nullptr || !expected_master(state)->view) return false;
    const NodeState* monitored = state.node(sentinel.master_node);
    if (monitored != nullptr && monitored->is_replica()) return monitored->master_node == state.masters.expected;
    return redis::is_unreachable(*sentinel.master) && entry_of_master(state, *sentinel.master) != nullptr;
}

std::vector<Correction> corrections(const InstanceState& state, const Agreement& agreement) {
    std::vector<Correction> fixes;
    for (size_t i = 0; i < state.sentinels.size(); i++) {
        const SentinelState& sentinel = state.sentinels[i];
        if (!sentinel.view) continue;
        Correction fix;
        fix.sentinel = i;
        const bool wrong_address = rules::names_loopback(sentinel) && !model::is_loopback(agreement.host);
        const bool is_right =
            state.sentinels[i].group.on_master && sentinel.master->name == agreement.name && !wrong_address;
        fix.by_hello = !is_right && !wrong_address && can_correct_by_hello(state, sentinel, agreement);
        if (is_right || fix.by_hello) {
            fix.set = to_change(*sentinel.master, agreement.settings, fix.before);
            if (!fix.set.empty() || fix.by_hello) fixes.push_back(std::move(fix));
            continue;
        }
        fix.remonitor = true;
        // Masters that it watches under other names belong to other instances, and stay.
        for (const SentinelMaster& master : sentinel.view->masters)
            if (master.name == agreement.name ||
                (state.sentinels[i].group.on_master && master.name == sentinel.master->name))
                fix.old.push_back(master);
        fixes.push_back(std::move(fix));
    }
    return fixes;
}

// Counts the Sentinels whose master is merely outdated, which is no vote against the real one. They watch a replica of
// the master, or an address that neither they nor redisctl can reach, as after all pods got new addresses.
std::map<std::string, size_t> out_of_date(const InstanceState& state) {
    std::map<std::string, size_t> outdated;
    const auto& nodes = state.nodes;
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.view || !sentinel.master || state.masters.expected.empty()) continue;
        const auto node = std::ranges::find(nodes, sentinel.master_node, &NodeState::name);
        if (node == nodes.end() || !node->view) {
            if (redis::is_unreachable(*sentinel.master)) outdated["an unreachable address"]++;
        } else if (node->view->role == redis::Role::replica && node->master_node == state.masters.expected) {
            outdated[node->name + ", which is a replica of the master"]++;
        }
    }
    return outdated;
}

void check_majority(const InstanceState& state, const Agreement& agreement, std::vector<Check>& out) {
    const auto answering = static_cast<size_t>(std::ranges::count_if(
        state.sentinels, [](const SentinelState& sentinel) { return sentinel.view.has_value(); }));
    const std::string master = state.masters.expected.empty() ? "the master" : state.masters.expected;
    std::string value = fmt::format("{} of {} responding Sentinels monitor {}", agreement.agreeing, answering, master);
    size_t in_favor = agreement.agreeing;
    for (const auto& [what, count] : out_of_date(state)) {
        in_favor += count;
        value += fmt::format("; {} monitor {}", count, what);
    }
    Verdicts(out, "majority", "", "more than half of the Sentinels", Hint("sentinel"))
        .good_if(2 * in_favor > answering, value);
    out.back().overridable = !agreement.name.empty();
}

// Corrected Sentinels demote a second master and discard its writes, which `heal` would save first.
void check_one_master(const InstanceState& state, std::vector<Check>& out) {
    const std::vector<std::string> masters = rules::own_masters(state);
    const std::string value = masters.empty() ? "none" : some_of(masters);
    Verdicts(out, "one-master", "", "at most one master", Hint("heal")).good_if(masters.size() <= 1, value);
    out.back().overridable = true;
}

void check_remonitor(const InstanceState& state, const Agreement& agreement, const Correction& fix,
                     std::vector<Check>& out) {
    const SentinelState& sentinel = state.sentinels[fix.sentinel];
    std::set<std::string> scripts;
    for (const SentinelMaster& master : fix.old) scripts.insert(master.scripts.begin(), master.scripts.end());
    Verdicts(out, "scripts", sentinel.name,
             "no scripts configured (SENTINEL REMOVE deletes them, and SENTINEL SET may be unable to restore them)",
             restart_hint)
        .good_if(scripts.empty(), scripts.empty() ? "none" : fmt::format("it has a {}", fmt::join(scripts, " and a ")));
    std::vector<std::string> lacks;
    for (const std::string& script : agreement.scripts)
        if (!scripts.contains(script)) lacks.push_back(script);
    Verdicts(out, "scripts-elsewhere", sentinel.name, "this Sentinel has every script that the other Sentinels have",
             restart_hint)
        .good_if(lacks.empty(),
                 lacks.empty() ? "none" : fmt::format("the other Sentinels have a {}", fmt::join(lacks, " and a ")));
    out.back().overridable = true;
    const bool elsewhere = model::is_loopback(agreement.host) && !sentinel.pod.empty();
    Verdicts(out, "address", sentinel.name, "an address that all Sentinels can use", Hint("sentinel"))
        .good_if(!elsewhere, fmt::format("{}:{}", agreement.host, agreement.port));
}

// Sends the hellos, and verifies that no corrected Sentinel is overruled by a peer.
void add_master_announcement(Plan& plan, const InstanceState& state, const Agreement& agreement,
                             const std::vector<Correction>& fixes) {
    NotifySentinels notice{{}, agreement.name, state.masters.expected, 0, true};
    notice.addresses = {fmt::format("{}:{}", agreement.host, agreement.port)};
    notice.stable_ms = 2'500;  // Sentinels send their own hellos every two seconds
    for (const SentinelState& sentinel : state.sentinels) {
        const bool is_on_master = sentinel.master && sentinel.master_node == state.masters.expected;
        if (is_on_master || can_correct_by_hello(state, sentinel, agreement))
            notice.epoch = std::max(notice.epoch, sentinel.master->config_epoch.value_or(0) + 1);
    }
    std::vector<Condition> unchanged;
    std::vector<std::string> notified;
    for (const Correction& fix : fixes) {
        const SentinelState& sentinel = state.sentinels[fix.sentinel];
        if (fix.remonitor) notice.words.emplace_back().sentinel = sentinel.name;
        if (!fix.by_hello) continue;
        NotifySentinels::Hello hello = hello_for(sentinel.name, *sentinel.master, sentinel.master->memory->sentinels);
        const redis::Remembered* entry = entry_of_master(state, *sentinel.master);
        hello.host = entry != nullptr ? entry->host : agreement.host;
        hello.port = entry != nullptr ? entry->port.value_or(0) : agreement.port;
        notice.addresses.push_back(fmt::format("{}:{}", hello.host, hello.port));
        unchanged.emplace_back(SentinelWatches{sentinel.name, agreement.name, hello.from_host, hello.from_port});
        notice.words.push_back(std::move(hello));
        notified.push_back(sentinel.name);
    }
    if (notice.words.empty()) return;
    const std::string& master = state.masters.expected;
    if (notified.empty()) {
        add_step(plan, "sentinels-agree", fmt::format("Check that the Sentinels keep reporting {}.", master), "",
                 notice);
        return;
    }
    Step& step = add_step(plan, "tell-sentinels",
                          fmt::format("Notify the Sentinels that {} is the master; their settings are kept.", master),
                          "", notice);
    step.before = {SameProcess{master, expected_master(state)->view->run_id}, RoleIs{master, "master"}};
    // A hello is not taken back, so the change counts as rolled back only if no Sentinel has accepted it.
    step.undo = {Wait{}};
    step.undone = std::move(unchanged);
    step.achieved = fmt::format("{} is now monitored by {}", master, fmt::join(notified, ", "));
}

}  // namespace

Agreement agreement_of(const InstanceState& state, const std::string& like) {
    Agreement agreement;
    SentinelValues preferred;
    for (const SentinelState& sentinel : state.sentinels)
        if (sentinel.name == like && sentinel.master) preferred = settings_of(*sentinel.master);
    const bool none_on_master =
        std::ranges::none_of(state.sentinels, &model::GroupMember::on_master, &SentinelState::group);
    size_t voters = 0;
    std::map<std::string, size_t> names, addresses, scripts;
    std::map<std::string, std::map<std::string, size_t>> values;
    for (const SentinelState& sentinel : state.sentinels) {
        // A deleted pod's address belongs to no node, but its Sentinels still have the name and the settings.
        const bool is_outdated =
            sentinel.master && (!sentinel.master_node.empty() || redis::is_unreachable(*sentinel.master));
        if (!sentinel.group.on_master && !(none_on_master && is_outdated)) continue;
        const SentinelMaster& master = *sentinel.master;
        voters++;
        if (sentinel.group.on_master) agreement.agreeing++;
        names[master.name]++;
        if (sentinel.group.on_master && !rules::names_loopback(sentinel))
            addresses[fmt::format("{} {}", master.host, master.port.value_or(0))]++;
        for (const auto& [name, value] : settings_of(master)) values[name][value]++;
        for (const std::string& script : master.scripts) scripts[script]++;
    }
    agreement.name = majority(names, voters);
    if (agreement.name.empty()) agreement.undecided.emplace_back("the master's name");
    // The master may have two addresses. The more common one works for all Sentinels.
    const auto most = std::ranges::max_element(addresses, {}, [](const auto& one) { return one.second; });
    if (most != addresses.end()) {
        agreement.host = most->first.substr(0, most->first.find(' '));
        agreement.port = parse_int(most->first.substr(most->first.find(' ') + 1)).value_or(0);
    } else if (const NodeState* master = expected_master(state); master && voters > 0) {
        agreement.host = master->address.host;
        agreement.port = master->address.port;
    }
    for (const auto& [name, votes] : values) {
        const std::string value = majority(votes, voters);
        if (!value.empty())
            agreement.settings[name] = value;
        else if (const auto chosen = preferred.find(name); chosen != preferred.end())
            agreement.settings[name] = chosen->second;
        else
            agreement.undecided.push_back(name);
    }
    for (const auto& [script, count] : scripts)
        if (2 * count > voters) agreement.scripts.push_back(script);
    return agreement;
}

bool monitor_nothing(const InstanceState& state) {
    const auto answers = [](const SentinelState& sentinel) { return sentinel.view.has_value(); };
    const auto monitors = [](const SentinelState& sentinel) {
        return sentinel.view && !sentinel.view->masters.empty();
    };
    return std::ranges::any_of(state.sentinels, answers) && std::ranges::none_of(state.sentinels, monitors);
}

Agreement first_agreement(const InstanceState& state, const std::string& name) {
    const net::HostPort& address = expected_master(state)->address;
    Agreement agreement;
    agreement.name = name;
    agreement.host = address.host;
    agreement.port = address.port;
    agreement.settings["quorum"] = std::to_string(state.sentinels.size() / 2 + 1);
    return agreement;
}

bool in_sync(const InstanceState& state, const Agreement& agreement) {
    return agreement.undecided.empty() && corrections(state, agreement).empty();
}

Result<std::vector<Check>> sync_checks(const InstanceState& state, const Agreement& agreement,
                                       const SyncOptions& options) {
    std::vector<Check> checks;
    check_stable(state, checks);
    check_one_master(state, checks);
    if (!monitor_nothing(state) || agreement.name.empty()) check_majority(state, agreement, checks);
    const auto agreeing = std::ranges::find_if(state.sentinels, &model::GroupMember::on_master, &SentinelState::group);
    Verdicts(checks, "settings", "", "a majority of the Sentinels that monitor the master must agree on each value",
             agreeing == state.sentinels.end() ? Hint("sentinel") : Hint("sentinel sync", "--like", agreeing->name))
        .good_if(agreement.undecided.empty(), agreement.undecided.empty()
                                                  ? "most Sentinels agree"
                                                  : "no majority for " + some_of(agreement.undecided));
    const std::vector<Correction> fixes = corrections(state, agreement);
    for (const Correction& fix : fixes)
        if (fix.remonitor) check_remonitor(state, agreement, fix, checks);
    if (std::ranges::any_of(fixes, &Correction::remonitor)) {
        const Verdicts renamed(checks, "renamed-commands", state.masters.expected,
                               "no renamed commands (rename-command settings cannot be read back)", restart_hint);
        if (const auto& names = options.renamed)
            renamed.good_if(names->empty(), names->empty() ? "none" : "renamed on the master: " + some_of(*names));
        else
            renamed.unknown("the master does not report its renamed commands");
        checks.back().overridable = true;
    }
    TRY(apply_overrides(checks, options.overrides,
                        {"one-master", "majority", "scripts-elsewhere", "renamed-commands"}));
    return checks;
}

Plan plan_sync(const InstanceState& state, const Agreement& agreement, const SyncOptions& options) {
    Plan plan = begin_sentinel_plan(state, "sentinel sync");
    const std::vector<Correction> fixes = corrections(state, agreement);
    for (const Correction& fix : fixes) {
        const std::string& name = state.sentinels[fix.sentinel].name;
        const SentinelWatches watches{name, agreement.name, agreement.host, agreement.port};
        if (!fix.remonitor) {
            if (!fix.set.empty())
                add_settings_step(plan, state.sentinels[fix.sentinel], fix.set, fix.before, " to match the majority");
            continue;
        }
        Monitor monitor{
            name, {}, agreement.name, agreement.host, agreement.port, agreement.settings, state.masters.expected};
        std::string before = "nothing";
        const SentinelMaster* same_name = nullptr;
        for (const SentinelMaster& old : fix.old) {
            monitor.forget.push_back(old.name);
            before = fmt::format("{} at {}:{}", old.name, old.host, old.port.value_or(0));
            if (old.name == agreement.name) same_name = &old;
        }
        Step& watch = add_step(plan, "monitor-" + name,
                               fmt::format("Make {} monitor {} at {}:{}. It currently monitors {}.", name,
                                           agreement.name, agreement.host, agreement.port, before),
                               name, monitor);
        watch.before = {same_name ? SentinelWatches{name, agreement.name, same_name->host, same_name->port.value_or(0)}
                                  : SentinelWatches{name, agreement.name, "", 0}};
        watch.after = watch.already = {watches, SentinelSettings{name, agreement.name, agreement.settings}};
        watch.undone = watch.before;
        if (fix.old.empty()) watch.undo = {Send{{{name, {{"SENTINEL", "REMOVE", agreement.name}}}}}};
        for (const SentinelMaster& old : fix.old)
            watch.undo.push_back(Monitor{name,
                                         {agreement.name},
                                         old.name,
                                         old.host,
                                         old.port.value_or(0),
                                         settings_of(old),
                                         state.masters.expected});
        watch.achieved = fmt::format("{} monitors {} at {}:{} (previously {})", name, agreement.name, agreement.host,
                                     agreement.port, before);

        const SentinelKnows knows = live_nodes(state, fix.sentinel, agreement.name);
        Step& found = add_discovery_step(plan, knows, options.timeout);
        if (knows.replicas.empty() && knows.sentinels.empty())
            found.why = fmt::format("Wait until {} is connected to enough Sentinels for a failover.", name);
        // A timeout is no reason to undo the step: the wrong master would be no better.
        found.essential = false;
        // If it watched a replica of this instance, as after all Sentinels restarted, no other group sends it hellos.
        const auto& nodes = state.nodes;
        const auto watched = std::ranges::find(nodes, state.sentinels[fix.sentinel].master_node, &NodeState::name);
        const bool is_foreign = watched == nodes.end() || !watched->view || watched->view->role == redis::Role::master;
        if (same_name && is_foreign && !redis::is_unreachable(*same_name))
            plan.notes.push_back(fmt::format(
                "the Sentinels of {}:{} may still list {}. As long as both masters are named {}, this Sentinel will "
                "rediscover that group: reset both groups at the same time, or rename one master",
                same_name->host, same_name->port.value_or(0), name, agreement.name));
        plan.notes.push_back(
            fmt::format("{} will log in to Redis as the default user (or with the replicas' credentials if that user "
                        "is disabled), because its auth-user and auth-pass cannot be read back",
                        name));
    }
    // The first Sentinel has no peer to find until the others monitor the master too.
    if (monitor_nothing(state))
        std::ranges::stable_partition(plan.steps, [](const Step& step) { return is_changing(step.action); });
    add_master_announcement(plan, state, agreement, fixes);
    if (state.traits().has_operator())
        plan.notes.emplace_back(
            "the operator reapplies the settings from the RedisFailover within 30 s: change them there");
    return plan;
}

}  // namespace redisctl::sentinels
