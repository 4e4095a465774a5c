#include "model/surviving_data.h"

#include "base/text.h"
#include "model/isolation.h"
#include "redis/history.h"
#include "redis/keyspace.h"
#include "redis/statistics.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>

namespace redisctl::model {

namespace {

using redis::key_count;
using redis::NodeView;

// The default repl-ping-replica-period, and a second for each of the two clocks.
constexpr int64_t missed_ping_seconds = 12;
// The default repl-timeout, which is also enough for machines that boot together.
constexpr int64_t same_outage_seconds = 60;

// Whether the master has just started without an RDB, or from an older one.
bool has_just_loaded_less(const NodeView& master, const NodeView& replica) {
    const bool has_just_restarted = master.uptime_seconds <= same_outage_seconds &&
                                    master.uptime_seconds < replica.uptime_seconds && replica.link_down_seconds;
    if (!has_just_restarted || redis::info_count(master, "aof_enabled") != 0) return false;
    if (const std::optional<int64_t> loaded = redis::info_count(master, "rdb_last_load_keys_loaded"))
        return has_never_replicated(master) && *loaded < key_count(replica);

    // Before Redis 7.0, more keys must be missing than clients, expiry and eviction can have removed since the start.
    const std::optional<int64_t> changes = redis::info_count(master, "rdb_changes_since_last_save");
    const bool was_promoted = !master.replid2.empty();
    if (!changes || was_promoted) return false;
    const int64_t removable = *changes + redis::info_count(master, "evicted_keys").value_or(0);
    return keys_without_expiry(master) + removable < keys_without_expiry(replica);
}

bool is_silent_node(const NodeState& node) {
    return node.error() && is_gone(*node.error());
}

// The upstream of the replica if it did not answer, else empty.
std::string silent_upstream(const InstanceState& state, const NodeState& replica) {
    const NodeState* upstream = state.node(replica.master_node);
    if (upstream != nullptr) return upstream->view ? std::string() : upstream->name;
    if (replica.view->master_host.empty()) return {};
    return reported_address(replica.view->master_host, replica.view->master_port);
}

}  // namespace

// Every history begins at offset 1, so a replica of an idle master is recognized by its link.
bool has_replication_history(const NodeView& replica) {
    if (replica.is_resyncing || replica.replid.empty()) return false;
    const bool lost_a_link = replica.link_down_seconds && key_count(replica) > 0;
    return replica.applied_offset.value_or(0) > 1 || replica.link_up == true || lost_a_link;
}

std::string describe_data(const NodeView& replica) {
    const std::string keys = counted(key_count(replica), "key");
    if (!has_replication_history(replica)) return keys + ", no replication offset";
    return fmt::format("{}, offset {}", keys, replica.applied_offset.value_or(0));
}

bool lacks_most_keys_of(const NodeView& node, const NodeView& other) {
    return 2 * key_count(node) < key_count(other);
}

bool restarted_since_link_loss(const NodeView& master, const NodeView& replica) {
    constexpr int64_t noticed_within_seconds = 3;
    if (!master.uptime_seconds) return false;
    if (replica.link_down_seconds) return *master.uptime_seconds <= *replica.link_down_seconds + noticed_within_seconds;
    return *master.uptime_seconds - same_outage_seconds <= replica.uptime_seconds;
}

bool has_never_replicated(const NodeView& view) {
    return redis::info_count(view, "total_net_repl_input_bytes") == 0;
}

bool has_data_that_master_lost(const NodeView& replica, const NodeView& master) {
    if (master.role != redis::Role::master || master.loading == true || !master.data) return false;
    if (replica.role != redis::Role::replica || replica.link_up == true || redis::is_parked(replica)) return false;
    const redis::Divergence divergence = redis::compare(replica, master);
    if (divergence.only_first == 0) return false;
    if (restarted_since_link_loss(master, replica) && has_just_loaded_less(master, replica)) return true;
    if (!lacks_most_keys_of(master, replica)) return false;
    const bool is_empty_and_unrelated = key_count(master) == 0 && divergence.replid.empty();
    // A restarted master has no previous history, or that of its RDB. Any other one was promoted on purpose.
    const bool was_not_promoted = master.replid2.empty() || has_never_replicated(master);
    const bool is_restarted = restarted_since_link_loss(master, replica) &&
                              (divergence.replid.empty() ? was_not_promoted : master.replid2 == replica.replid);
    return is_empty_and_unrelated || is_restarted;
}

EmptiedMaster find_emptied_master(const InstanceState& state) {
    if (state.only_master() == nullptr) return {};
    const NodeState& master = *state.only_master();
    // A failover has replaced it already, and no replica can find it.
    if (is_isolated(state, kube::pod_named(state.pods, master.pod))) return {};
    std::vector<const NodeState*> holders;
    for (const NodeState& node : state.nodes) {
        if (!node.is_replica()) continue;
        // A replaced pod has a new address. Sentinels take the old one for a failed master, and elect another.
        const bool follows_elsewhere = !silent_upstream(state, node).empty();
        if (follows_elsewhere && (has_live_link(*node.view) || !state.sentinels.empty())) return {};
        if (has_data_that_master_lost(*node.view, *master.view)) holders.push_back(&node);
    }
    if (holders.empty()) return {};
    return {&master, std::move(holders)};
}

bool has_live_link(const NodeView& replica) {
    return replica.link_up == true && replica.last_io_seconds.value_or(0) < missed_ping_seconds;
}

bool has_just_heard_master(const NodeView& replica) {
    return replica.link_up == true && replica.last_io_seconds && *replica.last_io_seconds <= recent_contact_seconds;
}

std::string find_silent_master(const InstanceState& state) {
    // In a broken chain, several nodes have lost replicas. The Sentinels, or else the highest offset, show the master.
    std::set<std::tuple<bool, int64_t, std::string>> upstreams;
    bool has_detached_node = false;
    for (const NodeState& node : state.nodes) {
        if (!node.is_replica()) continue;
        const bool is_parked = redis::is_parked(*node.view);
        has_detached_node = has_detached_node || is_parked;
        const std::string name = is_parked ? std::string() : silent_upstream(state, node);
        if (name.empty()) continue;
        const NodeState* upstream = state.node(name);
        const bool has_replied = upstream != nullptr && !is_silent_node(*upstream);
        if (has_replied || has_live_link(*node.view)) return {};
        const bool is_monitored = std::ranges::count(state.sentinels, name, &SentinelState::master_node) > 0;
        upstreams.emplace(is_monitored, node.view->applied_offset.value_or(0), name);
    }
    if (!upstreams.empty()) return std::get<std::string>(*upstreams.rbegin());
    // A node that redisctl has detached no longer names its master, which can only be one that does not respond.
    const auto silent = std::ranges::find_if(state.nodes, is_silent_node);
    return has_detached_node && silent != state.nodes.end() ? silent->name : std::string();
}

}  // namespace redisctl::model
