#include "attachment/master_tracking.h"

#include "attachment/known_gaps.h"
#include "attachment/loss_accounting.h"
#include "attachment/master_data.h"
#include "attachment/recorded_positions.h"
#include "attachment/restarted_master.h"
#include "model/data_comparison.h"
#include "model/guard_timing.h"
#include "model/hardening.h"
#include "model/self_fence.h"
#include "model/services.h"
#include "model/surviving_data.h"
#include "redis/history.h"
#include "redis/keyspace.h"
#include "rules/broken_replicas.h"

#include <algorithm>
#include <chrono>
#include <optional>

namespace redisctl::guard {

namespace {

bool is_loading_data(const NodeState& node) {
    return node.view && node.view->loading == true;
}

InstanceState as_before_detachment(InstanceState state, const GuardRecord& record) {
    if (state.node(record.master) == nullptr) return state;
    for (NodeState& node : state.nodes) {
        if (!node.is_replica() || !redis::is_parked(*node.view)) continue;
        node.master_node = record.master;
        node.view->master_host = record.master;
    }
    return state;
}

// A master's AOF also grows with writes of its own, so only a replica's says where its history ends.
model::RankingEvidence recorded_evidence(const InstanceState& state, const GuardRecord& record) {
    model::RankingEvidence evidence;
    for (const NodeState& node : state.nodes)
        if (node.is_replica()) evidence.positions.emplace(node.name, recorded_position(record, node));
    return evidence;
}

// Of several masters, the first of:
//   1. the one that the last failover designated,
//   2. the winner of the data ranking,
//   3. the one that the Services route to, which is last because a deployment resets their selectors.
// If another node has better data than that choice, there is none.
const NodeState* choose_among_masters(const InstanceState& state) {
    const model::DataRanking ranking = model::rank_data(state, model::data_holders(state));
    const std::vector<std::string>& candidates = ranking.best.empty() ? ranking.choices : ranking.best;
    std::string chosen = model::designated_master(state);
    if (chosen.empty()) chosen = ranking.best.size() == 1 ? ranking.best.front() : routed_node(state);
    const bool is_candidate = std::ranges::count(candidates, chosen) > 0 && state.node(chosen)->is_master();
    return is_candidate ? state.node(chosen) : nullptr;
}

// A replica that somebody has promoted and given the clients, as a failover does.
const NodeState* routed_successor(const InstanceState& state, const GuardRecord& record) {
    const NodeState* routed = state.node(routed_node(state));
    if (routed == nullptr || !routed->is_master()) return nullptr;
    const bool is_chosen = !is_new_process(record, *routed) || routed->name == model::designated_master(state);
    const bool is_temporary = routed->view->wanted_replicas == redis::fencing_minimum;
    return is_chosen && !is_temporary && routed->name != record.master ? routed : nullptr;
}

bool awaits_comparison(const InstanceState& state, const GuardRecord& record, WallTime now) {
    const auto is_late = [&](const NodeState& node) {
        return !node.view && !rules::is_stopped(state, node, *node.error());
    };
    if (std::ranges::any_of(state.nodes, &NodeState::is_replica) || std::ranges::none_of(state.nodes, is_late))
        return false;
    const std::chrono::seconds uptime(state.only_master()->view->uptime_seconds.value_or(0));
    return std::min<Millis>(uptime, now - record.outage_since.value_or(now)) < timing::longest_wait_for_replicas;
}

// The kubelet reports a restart only after the start hook has begun, which promotes a replica in order to copy it.
bool may_be_source_of_unseen_hook(const InstanceState& state, const GuardRecord& record, const NodeState& master,
                                  WallTime now) {
    const NodeState* old = state.node(record.master);
    if (old == nullptr || old->view || old->terminating || old->worker.has_failed()) return false;
    const bool is_recent = now - record.other_master_since.value_or(now) < timing::kubelet_report_delay;
    return is_recent && model::is_hardened(state) && model::designated_master(state) != master.name;
}

bool may_accept_only_master(const InstanceState& state, const GuardRecord& record, const NodeState& master,
                            WallTime now) {
    if (is_loading_data(master)) return false;
    if (!is_new_process(record, master)) return !may_be_source_of_unseen_hook(state, record, master, now);
    if (replica_with_lost_data(state, record, master) != nullptr) return false;
    if (master.name == record.master) return !awaits_comparison(state, record, now);

    const bool has_silent_rival = state.masters.current != master.name;
    if (record.master.empty()) return !has_silent_rival || routed_node(state) == master.name;
    const auto follows_it = [&](const NodeState& node) {
        return !node.view || &node == &master || (node.is_connected_replica() && node.master_node == master.name);
    };
    const bool is_in_use = routed_node(state) == master.name && std::ranges::all_of(state.nodes, follows_it);
    if (is_in_use) return true;
    // A silent master may still accept writes, and its volume may have the newest data.
    if (state.view_of(record.master) == nullptr || std::ranges::any_of(state.nodes, is_loading_data)) return false;
    return rank_with_record(state, record, now).is_best(master.name);
}

const NodeState* accepted_master(const InstanceState& state, const GuardRecord& record, WallTime now) {
    if (const NodeState* successor = routed_successor(state, record)) return successor;
    if (const NodeState* master = live_master(state, record)) return master;
    // To copy a replica's data, the hook makes that replica a master for a moment.
    if (!state.has_master() || is_start_hook_at_work(state, record)) return nullptr;
    const NodeState* only = state.only_master();
    const NodeState* chosen = only != nullptr ? only : choose_among_masters(state);
    if (chosen == nullptr) return nullptr;
    // `heal` promotes a fenced replica in order to save its data.
    if (model::is_fenced_master(*chosen)) return record.master.empty() && !is_loading_data(*chosen) ? chosen : nullptr;
    return only == nullptr || may_accept_only_master(state, record, *only, now) ? chosen : nullptr;
}

void record_new_master(GuardRecord& record, const std::string& name, const std::string& run_id,
                       const std::string& pod_uid) {
    if (!record.master.empty() && record.master != name) {
        model::RecordedNode& deposed = record.nodes[record.master];
        deposed.run_id.clear();
        deposed.was_master = true;
    }
    if (record.master != name) {
        record.restarts = {};
        record.cannot_save_since.reset();
    }
    if (record.master_run_id != run_id) record.written_offset = unseen_offset;
    record.master = name;
    record.master_run_id = run_id;
    record.master_pod_uid = pod_uid;
    record.outage_since.reset();
    record.loading_at.reset();
}

// A guard has died before it could record its promotion, and the promoted node is cut off. It may accept writes.
void record_silent_successor(GuardRecord& record, const InstanceState& state) {
    const std::string routed = routed_node(state);
    if (routed == record.master || !record.nodes.contains(routed) || state.view_of(routed) != nullptr) return;
    const auto saw_its_promotion = [&](const NodeState& node) {
        return node.is_replica() && node.master_node == routed && node.view->replid2 == record.written_replid;
    };
    // With its self-fence suspended for the promotion, it needs no replica to accept writes.
    const model::RecordedNode& entry = record.nodes.at(routed);
    const bool was_prepared = entry.is_lowered && !entry.was_master && !entry.has_gap;
    const bool may_be_promoted = was_prepared || std::ranges::any_of(state.nodes, saw_its_promotion);
    if (!record.written_replid.empty() && record.outage_since && may_be_promoted)
        record_new_master(record, routed, entry.run_id, entry.pod_uid);
}

// The master has failed before any guard saw it in that role.
void record_silent_master(GuardRecord& record, const InstanceState& state) {
    const NodeState* recorded = state.node(record.master);
    const bool has_handed_over =
        recorded != nullptr && recorded->is_replica() && recorded->view->run_id == record.master_run_id;
    if (!record.master.empty() && !has_handed_over) return;
    if (state.has_master() || state.masters.current.empty()) return;
    // In a migration, the nodes follow the master of another instance, which this guard cannot fence.
    const bool is_outside = state.node(state.masters.current) == nullptr;
    if (is_outside && (has_handed_over || state.masters.agreed == state.masters.current)) return;
    record.master = state.masters.current;
    record.master_run_id = record.nodes[record.master].run_id;
    record.master_pod_uid = record.nodes[record.master].pod_uid;
    record.written_offset = unseen_offset;
}

// Call it before the rest of the entry is updated. A failover lowers the setting on the replica that it promotes; any
// other change of it is the user's.
void record_minimum(model::RecordedNode& entry, const NodeState& node, bool has_master) {
    const int64_t current = node.number("min-replicas-to-write").value_or(0);
    // The run ID of a deposed master is not recorded.
    const bool may_be_same_process = entry.run_id == node.view->run_id || (entry.run_id.empty() && entry.is_lowered);
    if (current == redis::fencing_minimum) {
        // The recorded value may be that of a pod with other settings.
        entry.is_lowered = entry.is_lowered && may_be_same_process;
        return;
    }
    const bool is_lower = may_be_same_process && current < entry.required_replicas;
    const bool is_being_promoted = !entry.was_master && (node.is_master() || !has_master);
    entry.is_lowered = is_lower && (entry.is_lowered || is_being_promoted);
    if (!entry.is_lowered) entry.required_replicas = current;
}

void record_nodes(GuardRecord& record, const InstanceState& state, WallTime now) {
    const NodeState* master = live_master(state, record);
    for (const NodeState& node : state.nodes) {
        if (!node.view) continue;
        // A master that is not accepted keeps the entry from before its restart.
        if (node.is_master() && &node != master) {
            // An interrupted repair has fenced it, and the next one may not find the previous value.
            const bool is_fenced = node.view->wanted_replicas == redis::fencing_minimum;
            if (is_fenced && record.nodes.contains(node.name)) record.nodes.at(node.name).is_lowered = true;
            continue;
        }
        model::RecordedNode& entry = record.nodes[node.name];
        const bool died_during_poll = node.view->good_replicas && !node.settings;
        if (!died_during_poll) record_minimum(entry, node, master != nullptr);
        record_aof(entry, node);
        entry.run_id = node.view->run_id;
        entry.pod_uid = node.uid;
        if (!died_during_poll) entry.fence = model::self_fence_of(state, node);
        if (node.is_master()) entry.was_master = true;
        if (master != nullptr && !entry.replaced_at) entry.was_cut_off = false;
        if (!node.is_connected_replica()) continue;
        entry.was_master = false;
        if (!entry.replaced_at) entry.has_older_copy = false;
        if (master != nullptr) entry.linked_at = now;
    }
    // The pods of a Deployment never have the same name twice.
    std::erase_if(record.nodes, [&](const auto& entry) {
        const bool is_recent = entry.second.linked_at > now - timing::record_lifetime;
        return state.node(entry.first) == nullptr && !entry.second.was_master && !is_recent;
    });
}

// A poll between a crash and the kubelet's report takes the master for cut off. A process that is known to have ended
// this soon has only crashed, because a reboot takes longer.
void record_crash(GuardRecord& record, const InstanceState& state, WallTime now) {
    constexpr std::chrono::seconds shortest_reboot{10};
    const NodeState* node = state.node(record.master);
    const model::MasterData* data = data_of_master(record);
    if (node == nullptr || node->uid != record.master_pod_uid || data == nullptr ||
        now - data->seen_at > shortest_reboot)
        return;
    const bool has_ended =
        node->view ? node->view->run_id != record.master_run_id : rules::is_stopped(state, *node, *node->error());
    model::RecordedNode& entry = record.nodes[record.master];
    if (has_ended && !entry.replaced_at) entry.was_cut_off = false;
}

// Call it before a restarted master is accepted again.
void record_restart(GuardRecord& record, const InstanceState& state, WallTime now) {
    const NodeState* node = state.node(record.master);
    if (node == nullptr || !node->view) return;
    if (node->view->run_id == record.master_run_id) {
        if (record.master_data && node->is_replica()) record.master_data->has_stepped_down = true;
        return;
    }
    if (node->view->loading == true) record.loading_at = now;
    if (node->uid == record.master_pod_uid && node->view->run_id != record.restarts.run_id)
        record.restarts = {recent_restarts(record, now) + 1, node->view->run_id, now};

    // Without a start hook, nothing shows whether its machine has lost power while no guard was polling.
    const bool was_unobserved =
        record.observed_at && now - *record.observed_at > timing::restart_link_margin + record.interval;
    if (was_unobserved && !model::is_hardened(state)) record.nodes[record.master].was_cut_off = true;

    if (!has_only_own_files(*node)) return;
    const redis::Position files = recorded_position(record, *node);
    const bool are_complete =
        files.source == redis::Position::Source::complete_files && has_complete_files(record, *node);
    for (auto& [name, entry] : record.nodes) {
        const NodeState* other = state.node(name);
        if (other == node || entry.was_master || entry.replaced_at) continue;
        const bool has_loaded = other != nullptr && other->is_replica() && !is_loading_data(*other);
        // A restart from an AOF ends the common history, but not what an earlier comparison has shown.
        const bool is_contained = has_loaded && redis::contains(files, recorded_position(record, *other));
        entry.has_older_copy =
            is_contained || (are_complete && (entry.has_older_copy || other == nullptr || !other->view));
    }
}

void record_save_failure(GuardRecord& record, const NodeState& master, WallTime now) {
    if (master.view->refuses_writes != "MISCONF") return record.cannot_save_since.reset();
    record.cannot_save_since = record.cannot_save_since.value_or(now);
    record.nodes[master.name].refused_writes_at = now;
}

// The shortest time for which a replica has not heard its master; nullopt if none can tell.
std::optional<std::chrono::seconds> silence_of_master(const InstanceState& state) {
    std::optional<std::chrono::seconds> shortest;
    for (const NodeState& node : state.nodes) {
        if (!node.is_replica() || redis::is_parked(*node.view) || state.view_of(node.master_node) != nullptr) continue;
        const redis::NodeView& view = *node.view;
        const std::optional<int64_t> seconds = view.link_up == true ? view.last_io_seconds : view.link_down_seconds;
        if (seconds && (!shortest || *seconds < shortest->count())) shortest = std::chrono::seconds(*seconds);
    }
    return shortest;
}

// A pod that has ended loses its address before its status says so.
bool may_run_unseen(const InstanceState& state, const NodeState& node) {
    if (node.view || rules::is_stopped(state, node, *node.error())) return false;
    return !node.terminating || node.worker.has_failed();
}

// An outage begins when neither a guard nor a replica hears the master. Failed polls and a change of guards do not
// restart it.
void record_outage(GuardRecord& record, const InstanceState& state, WallTime now) {
    if (live_master(state, record) != nullptr) return record.outage_since.reset();
    if (!record.outage_since) {
        const WallTime last_heard = now - silence_of_master(state).value_or(std::chrono::seconds(0));
        record.outage_since = std::max(last_heard, record.observed_at.value_or(now));
    }
    for (const NodeState& node : state.nodes) {
        const bool has_link = node.is_connected_replica() && state.view_of(node.master_node) == nullptr;
        if (!has_link) continue;
        const WallTime heard_at = now - std::chrono::seconds(node.view->last_io_seconds.value_or(0));
        record.outage_since = std::max(*record.outage_since, heard_at);
    }
    if (const NodeState* master = state.node(record.master); master != nullptr && may_run_unseen(state, *master))
        record.nodes[record.master].was_cut_off = true;
    record.outage_since = std::min(*record.outage_since, now);  // the previous guard's clock may be ahead
}

}  // namespace

void update_record(GuardRecord& record, const InstanceState& state, WallTime now) {
    if (record.observed_at && now - *record.observed_at > timing::record_lifetime + record.interval) {
        // A power cut can last longer, and its loss must still be reported.
        GuardRecord fresh;
        fresh.master_data = std::move(record.master_data);
        fresh.unreported_losses = std::move(record.unreported_losses);
        record = std::move(fresh);
    }
    record_silent_successor(record, state);
    record_crash(record, state, now);
    record_restart(record, state, now);
    if (const NodeState* master = accepted_master(state, record, now))
        record_promotion(record, *master);
    else
        record_silent_master(record, state);
    if (!record.outage_since && live_master(state, record) == nullptr) {
        record_unseen_writes(record, state);
        record_unordered_stops(record, state);
    }
    record_nodes(record, state, now);
    if (const NodeState* master = live_master(state, record)) {
        record_gaps(record, state, *master, now);
        record_save_failure(record, *master, now);
        account_for_returned_nodes(record, state, *master);
    }
    record_outage(record, state, now);
    const bool has_other_master = record.outage_since && state.has_master();
    record.other_master_since =
        has_other_master ? std::optional(record.other_master_since.value_or(now)) : std::nullopt;
    if (model::services_with_stale_endpoints(state).empty())
        record.stale_endpoints_since.reset();
    else
        record.stale_endpoints_since = record.stale_endpoints_since.value_or(now);
    record.observed_at = now;
}

void record_promotion(GuardRecord& record, const NodeState& node) {
    if (!node.view) return;  // the next observation finds the new master
    record_replaced_nodes(record, node);
    account_for_promotion(record, node);
    // So that the next poll attributes a lower min-replicas-to-write to this promotion.
    if (node.is_replica()) record.nodes[node.name].was_master = false;
    if (model::is_fenced_master(node)) record.nodes[node.name].run_id = node.view->run_id;
    record_new_master(record, node.name, node.view->run_id, node.uid);
}

int64_t recent_restarts(const GuardRecord& record, WallTime now) {
    return record.restarts.at > now - timing::restart_series_gap ? record.restarts.count : 0;
}

const NodeState* live_master(const InstanceState& state, const GuardRecord& record) {
    const NodeState* node = state.node(record.master);
    const bool is_live = node != nullptr && node->is_master() && node->view->run_id == record.master_run_id;
    return is_live ? node : nullptr;
}

std::vector<std::string> second_masters(const InstanceState& state, const GuardRecord& record) {
    if (live_master(state, record) == nullptr) return {};
    std::vector<std::string> names = state.masters.claimed;
    std::erase(names, record.master);
    return names;
}

bool is_new_process(const GuardRecord& record, const NodeState& node) {
    const auto entry = record.nodes.find(node.name);
    return entry == record.nodes.end() || entry->second.run_id != node.view->run_id;
}

std::string routed_node(const InstanceState& state) {
    std::string node;
    for (const ServiceState& service : state.routes) {
        if (service.type != "master") continue;
        if (service.ready.size() != 1 || (!node.empty() && node != service.ready.front())) return {};
        node = service.ready.front();
    }
    return node;
}

model::DataRanking rank_with_record(const InstanceState& state, const GuardRecord& record, WallTime now) {
    const InstanceState attached = as_before_detachment(state, record);
    const Millis outage = now - record.outage_since.value_or(now);
    model::RankedNodes holders = model::data_holders(attached);
    model::RankedNodes newer = holders;
    const NodeState* restarted = restarted_master(record, state);
    std::erase_if(newer, [&](const NodeState* node) {
        if (restarted == nullptr || node->name == record.master || is_loading_data(*node)) return true;
        return !is_newer_than_files(record, *node, *restarted);
    });
    if (!newer.empty()) holders = newer;
    std::erase_if(holders, [&](const NodeState* node) { return is_outdated_by_record(record, state, *node); });
    // These nodes may lack some of the master's writes, but the files that it has reloaded lack more.
    if (holders.empty()) holders = newer;
    model::RankingEvidence evidence = recorded_evidence(state, record);
    evidence.longest_link_age = outage + timing::restart_link_margin;
    return model::rank_data(attached, holders, evidence);
}

const NodeState* replica_with_lost_data(const InstanceState& state, const GuardRecord& record,
                                        const NodeState& master) {
    if (master.name == record.master && has_restarted_with_best_data(record, state)) return nullptr;
    const InstanceState attached = as_before_detachment(state, record);
    if (const NodeState* better = model::better_than_master(attached)) return state.node(better->name);

    model::RankedNodes holders;
    for (const NodeState& node : attached.nodes) {
        if (!node.is_replica() || node.view->link_up == true) continue;
        const auto entry = record.nodes.find(node.name);
        const WallTime outage_start = record.outage_since.value_or(record.observed_at.value_or(WallTime()));
        const bool was_in_sync = entry != record.nodes.end() && !entry->second.has_gap &&
                                 entry->second.linked_at >= outage_start - timing::restart_link_margin;
        const bool has_more = model::has_data_that_master_lost(*node.view, *master.view) ||
                              model::has_writes_after_rdb_of(*node.view, *master.view) ||
                              ((was_in_sync || master.name == record.master) && has_only_own_files(master) &&
                               is_newer_than_files(record, node, master));
        if (has_more) holders.push_back(&node);
    }
    if (holders.empty()) return nullptr;
    return state.node(model::rank_data(attached, holders, recorded_evidence(state, record)).first_choice());
}

bool is_start_hook_at_work(const InstanceState& state, const GuardRecord& record) {
    const NodeState* node = state.node(record.master);
    if (node == nullptr || !node->is_replica() || node->view->run_id == record.master_run_id) return false;
    const auto is_detached = [](const NodeState& one) { return one.is_replica() && redis::is_parked(*one.view); };
    if (!model::is_hardened(state) || std::ranges::any_of(state.nodes, is_detached)) return false;
    // The hook waits for `heal` beside a master that it has not promoted, such as one that a repair has left fenced.
    const auto blocks_hook = [&](const NodeState& one) {
        const bool is_fenced_master = one.is_master() && one.view->wanted_replicas == redis::fencing_minimum;
        return is_fenced_master || is_deposed_master(record, one);
    };
    if (std::ranges::any_of(state.nodes, blocks_hook)) return false;
    if (model::is_start_hook_working(state) && state.has_master()) return true;
    if (node->is_connected_replica() && state.has_master() && !model::is_following_for_start_hook(state, *node))
        return false;
    // A start hook promotes a replica in order to copy its data, and records that on its volume. If the volume is
    // then lost, the next hook never starts the copy, so the longer limit needs a pod that follows the replica.
    const bool has_had_time_to_follow =
        record.other_master_since && record.observed_at > *record.other_master_since + timing::start_hook_time;
    const bool may_copy =
        state.has_master() && (model::is_following_for_start_hook(state, *node) || !has_had_time_to_follow);
    const std::chrono::seconds limit = may_copy ? timing::start_hook_copy_time : timing::start_hook_time;
    const bool has_just_loaded = record.loading_at && record.observed_at < *record.loading_at + limit;
    return node->view->loading == true || node->view->uptime_seconds < limit.count() || has_just_loaded;
}

}  // namespace redisctl::guard
