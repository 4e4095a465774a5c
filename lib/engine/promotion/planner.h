// The participants of a switch and its options → a plan. Pure. engine_choice.h chooses the engine.
#pragma once

#include "changes/plan/plan.h"
#include "changes/plan/steps.h"
#include "promotion/script_steps.h"
#include "promotion/switch_options.h"
#include "redis/node_view.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::failover {

using namespace changes;

// The Sentinels that watch the master.
struct SentinelWatch {
    std::string master;                  // as they call it
    std::vector<std::string> sentinels;  // those that answered
    std::string leader;                  // the one that is told to promote; empty: none can, and it is done by hand
    // Those that heard last that the target is a master, although it is none: a switch a few seconds ago.
    std::vector<std::string> mistaken;
    // The others get replica-priority 0 meanwhile: a Sentinel chooses by itself, and the next one may choose again.
    bool keep_others_out = true;
    // For an engine that promotes without them: what each is told then, in whose name, and in which epoch they are.
    std::vector<NotifySentinels::Hello> words;
    int64_t epoch = 0;
    int64_t down_after_ms = 0;  // the shortest
    bool has_reconfig_script = false;
};

// A label by which pods are called master or replica.
struct MovedLabel {
    std::string key, master, replica;   // values; replica empty: the label is absent there
    std::string old_value, new_value;   // what old and new master's pods carry now
    std::vector<std::string> wrongly;   // other pods that are called master too
    std::vector<std::string> services;  // that the label leads: it is moved before the switch then, as a selector is
    // An operator sets it from the nodes' roles, and would revert it if it were moved before the promotion.
    bool is_reconciled = false;
};

// A replica that responds, but may not follow the new master. A planned switch does not depend on it.
struct BrokenReplica {
    SwitchNode node;
    bool is_electable = false;  // a Sentinel could still promote it
};

struct SwitchInput {
    std::string command = "failover", instance, ns, system;
    SwitchNode old, target;
    bool config_stays = true;        // InstanceState::config_stays()
    std::vector<SwitchNode> others;  // those that answered, except `broken`
    std::vector<BrokenReplica> broken;
    std::set<std::string> locked_out;  // those of `others` that cannot log in to the target, in an emergency
    std::vector<MovedService> services;
    std::vector<MovedLabel> labels;
    std::vector<MovedService> pins;  // Services that select by those labels; `to` selects the old master's pod by name
    std::optional<SentinelWatch> watch;
    bool old_lost_role = false;  // an emergency's: it answers, as a replica of nobody, and has to follow too
    bool old_worker_has_failed = false;
    bool is_migration = false;
    bool is_hardened = false;
    std::map<std::string, std::string> service_addresses;  // by name: the "ip:port" of those that have one
    std::string home;                    // the pod that the chart makes the master at every start; empty: none
    std::vector<std::string> annotated;  // Services that carry the annotation of a master away from home
    std::set<std::string> misrouted;     // replicas that the master's Services route to now
    std::vector<std::string> restored;   // Services that get their recorded selector back
    ScriptPatches scripts;
    Baseline baseline;
    std::vector<std::string> notes;
    std::string operation;
    int64_t round_trip_ms = 0;      // between redisctl and the two nodes
    int64_t proxy_interval_ms = 0;  // between a proxy's health checks; 0: none was seen
    bool has_operator = false;      // it may overwrite the Sentinels' master and the labels with what it read earlier
};

// The hellos that make each Sentinel name the node as the master.
NotifySentinels sentinel_notice(const SentinelWatch& watch, const SwitchNode& master);

Plan plan_failover_command(const SwitchInput& input, const SwitchOptions& options);
Plan plan_fenced(const SwitchInput& input, const SwitchOptions& options);
Plan plan_sentinel(const SwitchInput& input, const SwitchOptions& options);              // requires input.watch
Plan plan_sentinel_coordinated(const SwitchInput& input, const SwitchOptions& options);  // requires input.watch
Plan plan_emergency(const SwitchInput& input,
                    const SwitchOptions& options);  // by hand; then it is named to Sentinels that watch
Plan plan_emergency_by_sentinel(const SwitchInput& input,
                                const SwitchOptions& options);  // requires input.watch and its leader

}  // namespace redisctl::failover
