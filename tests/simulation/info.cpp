// What the nodes report: INFO for redisctl, and a summary for traces.
#include "model.h"
#include "redis/node_view.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::simulation {

namespace {

int64_t seconds_since(TimePoint point) {
    return std::chrono::floor<std::chrono::seconds>(SteadyClock::now() - point).count();
}

std::string history_fields(const Node& node) {
    std::string lines = fmt::format("master_replid:{}\nmaster_repl_offset:{}\n", node.replid, node.offset);
    if (!node.replid2.empty())
        lines += fmt::format("master_replid2:{}\nsecond_repl_offset:{}\n", node.replid2, node.shared_with_replid2 + 1);
    if (!node.backlog_start) return lines + "repl_backlog_active:0\n";
    return lines + fmt::format("repl_backlog_active:1\nrepl_backlog_first_byte_offset:{}\nrepl_backlog_histlen:{}\n",
                               *node.backlog_start + 1, node.offset - *node.backlog_start);
}

// A replica that waits for a diskless resync to start reports no sync in progress.
std::string link_fields(const Node& node) {
    const int64_t port = node.master == redis::parking_host ? redis::parking_port : redis_port;
    const int64_t offset = node.has_cached_master ? node.offset : 1;
    const std::string lines = fmt::format(
        "master_host:{}\nmaster_port:{}\nmaster_sync_in_progress:0\nslave_repl_offset:{}\n"
        "slave_read_only:1\nslave_priority:{}\n",
        node.master, port, offset, node.settings.at("replica-priority"));
    if (node.link_up)
        return lines + fmt::format("master_link_status:up\nmaster_last_io_seconds_ago:{}\n",
                                   seconds_since(node.last_heard_master));
    const int64_t down_for = node.link_lost_at ? seconds_since(*node.link_lost_at) : -1;
    return lines + fmt::format("master_link_status:down\nmaster_link_down_since_seconds:{}\n", down_for);
}

std::string replica_list(const Model& model, size_t index) {
    std::string lines;
    size_t listed = 0;
    for (size_t i = 0; i < model.nodes.size(); i++) {
        const Node& replica = model.nodes[i];
        const bool is_connected = replica.link_up || replica.full_resync_at;
        if (!is_connected || model.source_of(replica) != index) continue;
        const char* state = replica.link_up ? "online" : "wait_bgsave";
        const int64_t offset = replica.link_up ? replica.offset : 0;
        lines += fmt::format("slave{}:ip={},port=6379,state={},offset={},lag={}\n", listed++, host_of(i), state, offset,
                             replica.lag_seconds());
    }
    return lines + fmt::format("connected_slaves:{}\n", listed);
}

std::string data_fields(const Node& node, size_t keys) {
    const Counters& counters = node.counters;
    std::string lines = fmt::format(
        "keyspace_hits:0\nrdb_last_load_keys_loaded:{}\ntotal_net_repl_input_bytes:{}\n"
        "sync_full:{}\nsync_partial_ok:{}\ncmdstat_info:calls=1\n",
        counters.keys_loaded, counters.bytes_replicated, counters.full_resyncs, counters.partial_resyncs);
    lines += fmt::format("rdb_changes_since_last_save:{}\n", node.writes.size() - node.file.writes.size());
    lines += fmt::format("rdb_last_save_time:{}\n", unix_seconds(node.started));
    if (counters.writes_run > 0) lines += fmt::format("cmdstat_set:calls={}\n", counters.writes_run);
    if (!node.writes.empty()) lines += fmt::format("db0:keys={},expires=0\n", keys);
    return lines;
}

std::string describe_role(const Node& node) {
    if (node.is_master()) return "master";
    const std::string role = "replica of " + node.master;
    if (node.link_up) return role + ", linked";
    if (node.full_resync_at) return role + ", awaits a full resync";
    if (node.link_lost_at) return fmt::format("{}, link down for {} s", role, seconds_since(*node.link_lost_at));
    return role + ", never linked";
}

}  // namespace

size_t Model::keys_of(const Writes& writes) const {
    if (key_count == KeyCount::growing || writes.size() <= initial_keys) return writes.size();
    if (key_count == KeyCount::constant) return initial_keys;
    const size_t deleted = (writes.size() - initial_keys) / 2;
    return initial_keys - std::min(deleted, initial_keys * 4 / 5);
}

std::string Model::info(size_t index, const std::string& section) const {
    const Node& node = nodes.at(index);
    if (section == "persistence") return fmt::format("loading:{:d}\n", node.is_loading());
    if (section == "server")
        return fmt::format("redis_version:7.2.5\nrun_id:{}\ntcp_port:6379\nuptime_in_seconds:{}\nconfig_file:/conf\n",
                           node.run_id, seconds_since(node.started));
    std::string lines = node.is_master() ? "role:master\n" : "role:slave\n" + link_fields(node);
    const char* failover_state = node.failover_to.empty() ? "no-failover" : "waiting-for-sync";
    lines += fmt::format("master_failover_state:{}\n", failover_state);
    lines += history_fields(node) + replica_list(*this, index);
    if (node.settings.at("min-replicas-to-write") != "0")
        lines += fmt::format("min_slaves_good_slaves:{}\n", good_replicas(index));
    if (section == "replication") return lines;
    lines += fmt::format("loading:{:d}\naof_enabled:{:d}\n", node.is_loading(), persistence == Persistence::aof);
    if (persistence == Persistence::aof)
        lines += fmt::format("aof_base_size:0\naof_current_size:{}\n", node.writes.size() * stream_bytes(1).size());
    return info(index, "server") + lines + data_fields(node, keys_of(node.writes));
}

std::string Model::describe() const {
    std::string lines;
    for (size_t i = 0; i < nodes.size(); i++) {
        const Node& node = nodes[i];
        lines += fmt::format("  | {}: {}; {} writes, {} keys; ID {} at {}", i, describe_role(node), node.writes.size(),
                             keys_of(node.writes), node.replid, node.offset);
        if (!node.replid2.empty()) lines += fmt::format(", {} until {}", node.replid2, node.shared_with_replid2);
        if (!node.backlog_start) lines += ", no backlog";
        if (node.settings.at("min-replicas-to-write") != "0") lines += "; fenced";
        if (sentinels && sentinels->master == i) lines += "; monitored";
        if (!services.empty() && selected() == i) lines += "; selected";
        if (node.is_loading()) lines += "; loading";
        if (node.hook.is_running) lines += "; its start hook runs";
        if (release && release->pods[i].deleted_at) lines += "; terminating";
        if (release && release->pods[i].is_missing) lines += "; no pod";
        lines += node.responds() ? fmt::format("; up {} s\n", seconds_since(node.started)) : "; SILENT\n";
    }
    return lines;
}

}  // namespace redisctl::simulation
