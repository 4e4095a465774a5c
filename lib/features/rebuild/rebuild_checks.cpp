#include "rebuild/rebuild_checks.h"

#include "base/text.h"
#include "checks/instance_checks.h"
#include "checks/verdicts.h"
#include "model/surviving_data.h"
#include "rebuild/free_space.h"
#include "redis/info_fields.h"
#include "rules/emergency_findings.h"
#include "rules/pod_causes.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::rebuild {

namespace {

using changes::Check;
using failover::Verdicts;

void check_damage(const std::string& node, const Result<redis::FatalLine>& fatal, FileAction action,
                  std::vector<Check>& checks) {
    const bool repairs = action == FileAction::repair;
    const Verdicts check(checks, "damage", node, repairs ? "a damaged AOF" : "a damaged AOF or RDB",
                         Hint("logs", node));
    if (!fatal) return check.unknown(fatal.error());
    const std::string quoted = fatal->text.empty() ? "its log is empty" : printable(fatal->text);
    if (repairs && fatal->damage == redis::DamagedFile::rdb)
        return check.hint("an RDB cannot be repaired; to sync from the master instead: " + Hint("rebuild", node))
            .block(quoted);
    check.good_if(fatal->damage != redis::DamagedFile::none, quoted);
}

// A full resync would load the same data under the same limit, so the refusal does not suggest the override.
void explain_oom_kill(const InstanceState& state, const std::string& node, Check& damage) {
    if (!changes::refuses(damage) || rules::oom_killed_container(state, *state.node(node)) == nullptr) return;
    damage.value = "it was OOMKilled";
    damage.hint = "raise the memory limit of its container; see: " + Hint("status");
    damage.overridable = false;
}

Hint promote_replica_of(const InstanceState& state, const std::string& node) {
    const std::string silent = model::find_silent_master(state);
    return Hint("failover", rules::replace_master_arguments(silent.empty() ? node : silent));
}

std::string ways_without_source(const InstanceState& state, const std::string& node,
                                const Result<redis::FatalLine>& fatal) {
    std::string hint;
    const bool has_master = state.has_master();
    if (has_master)
        hint = "first restore one master that all follow: " + Hint("heal") + "\n";
    else if (std::ranges::any_of(state.nodes, &NodeState::is_replica))
        hint = "first promote a replica: " + promote_replica_of(state, node) + "\n";
    if (fatal && fatal->damage == redis::DamagedFile::rdb)
        return hint + "an RDB cannot be repaired; to restore a backup after an empty start: " + Hint("backup list");
    return hint + "to repair a copy of its AOF instead: " + Hint("rebuild", node, "--repair");
}

// A Service that still selects the node, and not the master, has sent the last writes to it. Without Sentinels, a pod
// can start as a master with older data. Empty if there is no such Service.
std::string service_that_selects(const InstanceState& state, const std::string& node, const std::string& master) {
    if (!state.sentinels.empty()) return {};
    for (const ServiceState& service : state.routes) {
        const auto selects = [&](const std::string& name) {
            return std::ranges::count(service.ready, name) + std::ranges::count(service.not_ready, name) > 0;
        };
        if (service.type == "master" && selects(node) && !selects(master)) return service.name;
    }
    return {};
}

int64_t write_commands_run(const NodeState& node) {
    int64_t calls = 0;
    for (const std::string& name : redis::commands_run(node.info))
        if (const model::CommandEntry* command = node.command(name); command != nullptr && command->writes)
            calls += redis::statistic_of(node.info, "cmdstat_" + name, "calls");
    return calls;
}

// Only its present replicas have synced from this process, and clients may have written most of its keys since its
// start. The crashed node's files are then from before a restart that lost the data.
bool may_have_restarted_empty(const NodeState& master) {
    const bool has_earlier_data = !master.view->replid2.empty() || master.counter("rdb_last_load_keys_loaded") > 0;
    const int64_t syncs = master.counter("sync_full").value_or(0) + master.counter("sync_partial_ok").value_or(0);
    // A recorder has synced too, and only the server's own count includes it.
    const int64_t attached = master.counter("connected_slaves").value_or(std::ssize(master.view->replicas));
    if (has_earlier_data || syncs > attached) return false;
    return 2 * write_commands_run(master) >= redis::count_keys(master.info);
}

// Files can be copied only from a running container.
std::string way_to_recover_files() {
    return "with the override, the files are kept, and the result says how to copy them; repair that copy with "
           "redis-check-aof --fix, and load it: " +
           Hint("restore aof", "DIR", "--replace-all");
}

void check_other_copy(const InstanceState& state, const std::string& node, const Result<redis::FatalLine>& fatal,
                      std::vector<Check>& checks) {
    const Verdicts check(checks, "other-copy", node, "another node is the master, and has data",
                         ways_without_source(state, node, fatal));
    const NodeState* source = source_for(state, node);
    if (source == nullptr)
        return check.block(fmt::format("{} may hold the {} copy", node, state.nodes.size() == 1 ? "only" : "newest"));
    const NodeState& master = *state.node(source->name);
    if (source->view->loading == true)
        return check.hint(Hint("wait", "--for", "healthy")).block("the master is loading");
    if (model::find_emptied_master(state).master != nullptr)
        return check.hint(Hint("failover", rules::replace_master_arguments(source->name)))
            .block(source->name + " came back empty");
    if (const std::string service = service_that_selects(state, node, source->name); !service.empty())
        return check.hint(way_to_recover_files())
            .block(fmt::format("Service {} still selects {}, so it may hold the newest copy", service, node));
    const int64_t keys = redis::count_keys(master.info);
    if (keys > 0 && !may_have_restarted_empty(master))
        return check.good_if(true, fmt::format("{} has {}", source->name, counted(keys, "key")));
    const char* condition = keys == 0 ? "is empty" : "may have restarted without its data";
    check.hint(way_to_recover_files())
        .block(fmt::format("{} {}, so {} may hold the only copy", source->name, condition, node));
}

// Without another master the node starts as one, and its replicas replace their data by what it has loaded.
void check_replica_data(const InstanceState& state, const std::string& node, std::vector<Check>& checks) {
    std::vector<std::string> at_risk;
    for (const NodeState& other : state.nodes) {
        const int64_t keys = redis::count_keys(other.info);
        if (other.name == node || (other.view && keys == 0 && other.view->loading != true)) continue;
        at_risk.push_back(other.view ? fmt::format("{} has {}", other.name, counted(keys, "key"))
                                     : other.name + " does not respond");
    }
    const bool has_master = state.has_master();
    Verdicts(checks, "replica-data", {}, fmt::format("no data that a sync from {} would overwrite", node),
             has_master ? Hint("heal") : promote_replica_of(state, node))
        .block_if_any(at_risk, "none");
}

}  // namespace

const std::vector<std::string_view>& overridable_rebuild_checks() {
    static const std::vector<std::string_view> names{"damage", "other-copy", "replica-data", free_space_check};
    return names;
}

const NodeState* source_for(const InstanceState& state, const std::string& node) {
    const NodeState* master = state.node(state.masters.agreed);
    return master != nullptr && master->name != node && master->is_master() ? master : nullptr;
}

std::vector<Check> rebuild_checks(const InstanceState& state, const std::string& node,
                                  const Result<redis::FatalLine>& fatal, FileAction action) {
    std::vector<Check> checks;
    check_damage(node, fatal, action, checks);
    const bool has_source = source_for(state, node) != nullptr;
    if (action != FileAction::repair) check_other_copy(state, node, fatal, checks);
    if (!has_source) check_replica_data(state, node, checks);
    for (Check& check : checks) check.overridable = true;
    explain_oom_kill(state, node, checks.front());
    // A full resync would overwrite the repaired file at once.
    if (action == FileAction::repair && has_source)
        Verdicts(checks, "no-master", {}, "no other master", Hint("rebuild", node))
            .block(state.masters.agreed + " is the master");
    failover::check_cluster_mode(state, checks);
    failover::check_lock(state, checks);
    failover::check_permissions(state.kubernetes->reviews, checks);
    return checks;
}

}  // namespace redisctl::rebuild
