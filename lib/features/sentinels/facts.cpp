#include "sentinels/facts.h"

#include "changes/executor/sentinel_conditions.h"
#include "changes/plan/steps.h"
#include "checks/verdicts.h"
#include "redis/sentinel_view.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::sentinels {

using model::GroupMember;
using model::ListedProcess;
using model::Standing;

void check_stable(const InstanceState& state, std::vector<Check>& out) {
    const NodeState* master = expected_master(state);
    const bool answers = master && master->is_master();
    Verdicts(out, "master", state.masters.expected, "a master that responds", Hint("sentinel check"))
        .good_if(answers, answers                          ? "responds"
                          : state.masters.expected.empty() ? "cannot determine which node is the master"
                                                           : "it is unreachable or is no longer a master");
    std::vector<std::string> tilted, failing_over;
    for (const SentinelState& sentinel : state.sentinels) {
        if (sentinel.view && sentinel.view->tilt == true) tilted.push_back(sentinel.name);
        if (sentinel.leads_failover()) failing_over.push_back(sentinel.name);
    }
    Verdicts(out, "tilt", join_or(tilted, ""), "no Sentinel in TILT mode", "wait 30 s")
        .good_if(tilted.empty(), tilted.empty() ? "none" : "in TILT mode");
    Verdicts(out, "failover", join_or(failing_over, ""), "no failover in progress",
             "wait for the failover to finish: " + Hint("sentinel"))
        .good_if(failing_over.empty(), failing_over.empty() ? "none" : "in progress");
}

std::vector<Condition> stable_conditions(const InstanceState& state) {
    std::vector<Condition> calm;
    for (const SentinelState& sentinel : state.sentinels) {
        if (sentinel.master && sentinel.group.on_master)
            calm.push_back(SentinelIdle{sentinel.name, sentinel.master->name});
    }
    return calm;
}

SentinelKnows live_nodes(const InstanceState& state, size_t sentinel, const std::string& master_name) {
    SentinelKnows knows{state.sentinels[sentinel].name, master_name, {}, {}, true};
    const auto is_live = [](const ListedProcess& entry) {
        if (entry.is_stale_duplicate) return false;
        return entry.standing == Standing::here || (entry.standing == Standing::elsewhere && entry.heard);
    };
    for (const SentinelState& one : state.sentinels) {
        const GroupMember& member = one.group;
        if (!member.on_master) continue;
        for (const ListedProcess& entry : member.replicas)
            if (is_live(entry) && entry.heard) knows.replicas.emplace(entry.address, entry.reported.id);
        for (const ListedProcess& entry : member.sentinels) {
            if (!is_live(entry) || entry.node == knows.node) continue;
            const SentinelState* other = state.sentinel(entry.node);
            if (!other || other->group.on_master) knows.sentinels.emplace(entry.address, entry.reported.id);
        }
    }
    return knows;
}

SentinelValues to_change(const redis::SentinelMaster& master, const SentinelValues& wanted, SentinelValues& before) {
    SentinelValues set;
    const SentinelValues current = settings_of(master);
    for (const auto& [name, value] : wanted) {
        const auto found = current.find(name);
        if (found != current.end() && found->second == value) continue;
        set[name] = value;
        if (found != current.end()) before[name] = found->second;
    }
    return set;
}

Step& add_settings_step(Plan& plan, const SentinelState& sentinel, const SentinelValues& settings,
                        const SentinelValues& before, std::string_view to) {
    const redis::SentinelMaster& master = *sentinel.master;
    const std::string& name = sentinel.name;
    const auto words_of = [&](const SentinelValues& values) {
        Words words{"SENTINEL", "SET", master.name};
        for (const auto& [key, value] : values) words.insert(words.end(), {key, value});
        return words;
    };
    Step& set = add_step(plan, "set-" + name, fmt::format("Set {}{}: {}.", name, to, describe_settings(settings)), name,
                         Send{{{name, {words_of(settings)}}}});
    set.before = {SentinelIdle{name, master.name},
                  SentinelWatches{name, master.name, master.host, master.port.value_or(0)}};
    set.after = set.already = {SentinelSettings{name, master.name, settings}};
    if (!before.empty()) {
        set.undo = {Send{{{name, {words_of(before)}}}}};
        set.undone = {SentinelSettings{name, master.name, before}};
    }
    set.achieved =
        fmt::format("{} has {} (previously {})", name, describe_settings(settings), describe_settings(before));
    return set;
}

Step& add_discovery_step(Plan& plan, const SentinelKnows& knows, Millis timeout) {
    Step& step =
        add_step(plan, "find-" + knows.node,
                 fmt::format("Wait until {} has discovered the {} replicas and {} other Sentinels that are up.",
                             knows.node, knows.replicas.size(), knows.sentinels.size()),
                 knows.node, Wait{timeout.count()});
    step.after = {knows};
    step.timeout_ms = timeout.count();
    return step;
}

Plan begin_sentinel_plan(const InstanceState& state, std::string command) {
    Plan plan = plan_about(state, std::move(command));
    plan.master = state.masters.expected;
    plan.loss_bound = 0;
    // The replicas identify the instance after its master has been replaced.
    for (const NodeState& node : state.nodes)
        if (node.is_replica() && node.master_node == plan.master) plan.others.push_back(node.name);
    for (const SentinelState& sentinel : state.sentinels) plan.sentinels.push_back(sentinel.name);
    return plan;
}

}  // namespace redisctl::sentinels
