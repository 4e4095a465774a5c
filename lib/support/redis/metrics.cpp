#include "redis/metrics.h"

#include "base/text.h"
#include "redis/backup_client.h"
#include "redis/node_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <optional>

namespace redisctl::redis {

namespace {

struct KnownField {
    std::string_view field, metric, help;
};

constexpr std::array<KnownField, 48> gauges{{
    {"uptime_in_seconds", "uptime_in_seconds", "Seconds since the server started"},
    {"connected_clients", "connected_clients", "Client connections, excluding replicas"},
    {"blocked_clients", "blocked_clients", "Clients waiting in a blocking command"},
    {"maxclients", "max_clients", "Maximum number of client connections"},
    {"used_memory", "memory_used_bytes", "Bytes allocated"},
    {"used_memory_rss", "memory_used_rss_bytes", "Resident bytes, as counted by the kernel"},
    {"used_memory_peak", "memory_used_peak_bytes", "Peak allocated bytes"},
    {"used_memory_lua", "memory_used_lua_bytes", "Bytes used by the Lua engine"},
    {"used_memory_overhead", "memory_used_overhead_bytes", "Memory overhead in bytes"},
    {"used_memory_startup", "memory_used_startup_bytes", "Bytes used at startup"},
    {"used_memory_dataset", "memory_used_dataset_bytes", "Bytes used for data"},
    {"maxmemory", "memory_max_bytes", "Memory limit in bytes; 0 means no limit"},
    {"mem_fragmentation_ratio", "mem_fragmentation_ratio", "Ratio of resident to allocated memory"},
    {"mem_clients_slaves", "mem_clients_slaves", "Bytes used by replica buffers"},
    {"mem_clients_normal", "mem_clients_normal", "Bytes used by client buffers"},
    {"loading", "loading_dump_file", "The server is loading its data"},
    {"rdb_changes_since_last_save", "rdb_changes_since_last_save", "Changes since the last RDB save"},
    {"rdb_bgsave_in_progress", "rdb_bgsave_in_progress", "An RDB is being written"},
    {"rdb_last_save_time", "rdb_last_save_timestamp_seconds", "Unix time of the last successful RDB save"},
    {"rdb_last_bgsave_status", "rdb_last_bgsave_status", "The last RDB save succeeded"},
    {"rdb_last_bgsave_time_sec", "rdb_last_bgsave_duration_sec", "Duration of the last RDB save in seconds"},
    {"rdb_current_bgsave_time_sec", "rdb_current_bgsave_duration_sec", "Duration of the current RDB save in seconds"},
    {"rdb_last_cow_size", "rdb_last_cow_size_bytes", "Copy-on-write bytes during the last RDB save"},
    {"aof_enabled", "aof_enabled", "AOF is enabled"},
    {"aof_rewrite_in_progress", "aof_rewrite_in_progress", "The AOF is being rewritten"},
    {"aof_rewrite_scheduled", "aof_rewrite_scheduled", "An AOF rewrite is scheduled"},
    {"aof_last_rewrite_time_sec", "aof_last_rewrite_duration_sec", "Duration of the last AOF rewrite in seconds"},
    {"aof_current_rewrite_time_sec", "aof_current_rewrite_duration_sec",
     "Duration of the current AOF rewrite in seconds"},
    {"aof_last_cow_size", "aof_last_cow_size_bytes", "Copy-on-write bytes during the last AOF rewrite"},
    {"aof_current_size", "aof_current_size_bytes", "Current AOF size in bytes"},
    {"aof_base_size", "aof_base_size_bytes", "AOF size in bytes at the end of the last rewrite"},
    {"aof_delayed_fsync", "aof_delayed_fsync", "Delayed fsync calls"},
    {"aof_last_bgrewrite_status", "aof_last_bgrewrite_status", "The last AOF rewrite succeeded"},
    {"aof_last_write_status", "aof_last_write_status", "The last write to the AOF succeeded"},
    {"pubsub_channels", "pubsub_channels", "Channels with subscribers"},
    {"pubsub_patterns", "pubsub_patterns", "Patterns with subscribers"},
    {"latest_fork_usec", "latest_fork_usec", "Duration of the last fork in microseconds"},
    {"repl_backlog_size", "replication_backlog_bytes", "Size of the replication backlog in bytes"},
    {"repl_backlog_active", "repl_backlog_is_active", "The replication backlog is active"},
    {"repl_backlog_first_byte_offset", "repl_backlog_first_byte_offset", "First offset in the backlog"},
    {"repl_backlog_histlen", "repl_backlog_history_bytes", "Bytes in the backlog"},
    {"master_repl_offset", "master_repl_offset", "Replication offset in bytes"},
    {"second_repl_offset", "second_repl_offset", "Offset up to which the previous replication ID is valid"},
    {"slave_expires_tracked_keys", "slave_expires_tracked_keys", "Keys with a TTL tracked by a writable replica"},
    {"slave_priority", "slave_priority", "Priority in a Sentinel failover; 0 means never promoted"},
    {"sync_full", "replica_resyncs_full", "Full resyncs with replicas"},
    {"sync_partial_ok", "replica_partial_resync_accepted", "Accepted partial resyncs"},
    {"sync_partial_err", "replica_partial_resync_denied", "Refused partial resyncs"},
}};

constexpr std::array<KnownField, 13> counters{{
    {"total_connections_received", "connections_received_total", "Accepted connections"},
    {"total_commands_processed", "commands_processed_total", "Commands processed"},
    {"rejected_connections", "rejected_connections_total", "Connections refused because of maxclients"},
    {"total_net_input_bytes", "net_input_bytes_total", "Bytes received"},
    {"total_net_output_bytes", "net_output_bytes_total", "Bytes sent"},
    {"expired_keys", "expired_keys_total", "Keys that expired"},
    {"evicted_keys", "evicted_keys_total", "Keys that were evicted"},
    {"keyspace_hits", "keyspace_hits_total", "Successful key lookups"},
    {"keyspace_misses", "keyspace_misses_total", "Failed key lookups"},
    {"used_cpu_sys", "cpu_sys_seconds_total", "System CPU time in seconds"},
    {"used_cpu_user", "cpu_user_seconds_total", "User CPU time in seconds"},
    {"used_cpu_sys_children", "cpu_sys_children_seconds_total", "System CPU time of child processes in seconds"},
    {"used_cpu_user_children", "cpu_user_children_seconds_total", "User CPU time of child processes in seconds"},
}};

// A number, or a status: "ok" is 1, and what went wrong 0. Servers say -1 for what there is not.
std::optional<double> number_of(const InfoFields& info, std::string_view field) {
    const std::string text = text_of(info, field);
    if (text == "ok" || text == "up") return 1;
    if (text == "err" || text == "down" || text == "fail") return 0;
    char* end = nullptr;
    const double number = std::strtod(text.c_str(), &end);
    if (text.empty() || *end != '\0' || !std::isfinite(number) || number < 0) return std::nullopt;
    return number;
}

// Backslash, quote and newline, and what is no UTF-8.
std::string escaped(std::string_view value) {
    std::string out;
    for (const char c : valid_utf8(value)) {
        if (c == '\\' || c == '"' || c == '\n') out += '\\';
        out += c == '\n' ? 'n' : c;
    }
    return out;
}

MetricLabels with(MetricLabels labels, MetricLabels more) {
    std::ranges::move(more, std::back_inserter(labels));
    return labels;
}

// Scrapers set namespace, instance and pod to those of their target, and OpenShift's and Google's ignore honor_labels.
// The alert rules and the dashboard therefore use these copies.
MetricLabels with_own_names(MetricLabels labels) {
    MetricLabels copies;
    for (const auto& [name, value] : labels)
        if (name == "namespace" || name == "instance" || name == "pod") copies.emplace_back("redis_" + name, value);
    return with(std::move(labels), std::move(copies));
}

std::string value_text(double value) {
    constexpr double exact = 9007199254740992;  // 2^53
    if (value == std::floor(value) && value < exact) return fmt::format("{}", static_cast<int64_t>(value));
    return fmt::format("{}", value);
}

}  // namespace

std::vector<std::string_view> metric_sections() {
    return {"server", "clients", "memory", "persistence", "stats", "cpu", "keyspace"};
}

void Metrics::add(const std::string& name, std::string_view help, Type type, MetricLabels labels, double value) {
    const std::string full = name.starts_with("redisctl_") ? name : "redis_" + name;
    Family& family = families_.try_emplace(full, Family{help, type, {}}).first->second;
    family.samples.emplace_back(with_own_names(std::move(labels)), value);
}

void Metrics::add_silent(const MetricLabels& labels) {
    add("up", "The node responded", Type::gauge, labels, 0);
}

void Metrics::add_sentinel(const SentinelView& sentinel, const MetricLabels& labels) {
    add("up", "The node responded", Type::gauge, labels, 1);
    add("sentinel_masters", "Masters monitored by the Sentinel", Type::gauge, labels,
        static_cast<double>(sentinel.masters.size()));
    if (sentinel.tilt) add("sentinel_tilt", "The Sentinel is in TILT mode", Type::gauge, labels, *sentinel.tilt);
    for (const SentinelMaster& master : sentinel.masters) {
        const MetricLabels of_master =
            with(labels, {{"master_name", master.name},
                          {"master_address", fmt::format("{}:{}", master.host, master.port.value_or(0))}});
        const std::string_view status = has_flag(master.flags, "o_down")   ? "odown"
                                        : has_flag(master.flags, "s_down") ? "sdown"
                                                                           : "ok";
        add("sentinel_master_status", "The Sentinel considers the master up", Type::gauge,
            with(of_master, {{"master_status", std::string(status)}}), status == "ok" ? 1 : 0);
        const auto count = [&](const char* name, std::string_view help, std::optional<int64_t> value) {
            if (value) add(name, help, Type::gauge, of_master, static_cast<double>(*value));
        };
        const std::optional<int64_t>& others = master.known_sentinels;
        count("sentinel_master_slaves", "Replicas discovered by the Sentinel", master.known_replicas);
        count("sentinel_master_sentinels", "Sentinels monitoring the master, including this one",
              others ? std::optional(*others + 1) : std::nullopt);
        count("sentinel_master_setting_ckquorum", "Quorum", master.quorum);
        count("sentinel_master_setting_down_after_milliseconds",
              "Milliseconds without a reply before the master is marked as down", master.down_after_ms);
        count("sentinel_master_setting_failover_timeout", "Failover timeout in milliseconds",
              master.failover_timeout_ms);
        count("sentinel_master_setting_parallel_syncs", "Replicas that resync in parallel after a failover",
              master.parallel_syncs);
    }
}

void Metrics::add_instance(const MetricLabels& labels) {
    add("redisctl_up", "redisctl is monitoring this instance", Type::gauge, labels, 1);
}

void Metrics::add_finding(const Finding& finding, const MetricLabels& labels) {
    const MetricLabels all =
        with(labels, {{"code", finding.code}, {"severity", std::string(severity_name(finding.severity))}});
    // Several of one code about one node are one series.
    const auto known = families_.find("redisctl_finding");
    if (known != families_.end() &&
        std::ranges::find(known->second.samples, std::pair(with_own_names(all), 1.0)) != known->second.samples.end())
        return;
    add("redisctl_finding", "Finding reported by redisctl status; 1 while it is active", Type::gauge, all, 1);
}

void Metrics::add_all(const Metrics& other, const MetricLabels& labels) {
    for (const auto& [name, family] : other.families_) {
        Family& ours = families_.try_emplace(name, Family{family.help, family.type, {}}).first->second;
        for (const auto& [own, value] : family.samples) ours.samples.emplace_back(with(own, labels), value);
    }
}

void Metrics::add_last_backup(int64_t time, const MetricLabels& labels) {
    add("redisctl_last_backup_timestamp_seconds", "Time of the latest complete backup; 0 if there is none", Type::gauge,
        labels, static_cast<double>(time));
}

void Metrics::add_last_recording(int64_t time, const MetricLabels& labels) {
    add("redisctl_last_recording_timestamp_seconds", "Time up to which the recorder has stored all writes", Type::gauge,
        labels, static_cast<double>(time));
}

void Metrics::add_node(const InfoFields& info, const MetricLabels& labels) {
    add("up", "The node responded", Type::gauge, labels, 1);
    const ServerFacts server = server_facts(info);
    // Dashboards for redis_exporter select this series by the role as INFO spells it.
    MetricLabels as_in_info = labels;
    std::ranges::replace(as_in_info, MetricLabels::value_type("role", "replica"),
                         MetricLabels::value_type("role", "slave"));
    add("instance_info", "Server type, version and settings of the node", Type::gauge,
        with(as_in_info, {{"redis_version", server.version},
                          {"redis_mode", server.mode},
                          {"os", text_of(info, "os")},
                          {"maxmemory_policy", text_of(info, "maxmemory_policy")},
                          {"tcp_port", text_of(info, "tcp_port")},
                          {"run_id", server.run_id},
                          {"process_id", text_of(info, "process_id")},
                          {"master_replid", text_of(info, "master_replid")}}),
        1);
    if (const auto replicas = count_replicas(info))
        add("connected_slaves", "Connected replicas", Type::gauge, labels, static_cast<double>(*replicas));
    for (const KnownField& known : gauges)
        if (const auto value = number_of(info, known.field))
            add(std::string(known.metric), known.help, Type::gauge, labels, *value);
    for (const KnownField& known : counters)
        if (const auto value = number_of(info, known.field))
            add(std::string(known.metric), known.help, Type::counter, labels, *value);
    add_replication(info, labels);
    add_databases(info, labels);
}

void Metrics::add_replication(const InfoFields& info, const MetricLabels& labels) {
    const std::string host = text_of(info, "master_host"), port = text_of(info, "master_port");
    const MetricLabels of_master = with(labels, {{"master_host", host}, {"master_port", port}});
    if (!host.empty()) {
        add("slave_info", "Master of the replica", Type::gauge,
            with(of_master, {{"read_only", text_of(info, "slave_read_only")}}), 1);
        for (const auto& [field, name, help] :
             {KnownField{"master_link_status", "master_link_up", "The link to the master is up"},
              KnownField{"master_last_io_seconds_ago", "master_last_io_seconds_ago",
                         "Seconds since data was last received from the master"},
              KnownField{"master_sync_in_progress", "master_sync_in_progress", "A full resync is in progress"},
              KnownField{"slave_repl_offset", "slave_repl_offset",
                         "Bytes of the replication stream that the replica has applied"}})
            if (const auto value = number_of(info, field)) add(std::string(name), help, Type::gauge, of_master, *value);
    }
    for (const auto& [field, text] : info) {
        const std::string_view number = std::string_view(field).substr(std::min<size_t>(field.size(), 5));
        if (!field.starts_with("slave") || !parse_int(number)) continue;
        const InfoFields parts = parse_assignments(text);
        const MetricLabels of_replica = with(labels, {{"slave_ip", text_of(parts, "ip")},
                                                      {"slave_port", text_of(parts, "port")},
                                                      {"slave_state", text_of(parts, "state")}});
        if (const auto offset = count_of(parts, "offset"))
            add("connected_slave_offset_bytes", "Bytes that the replica has acknowledged", Type::gauge, of_replica,
                static_cast<double>(*offset));
        if (const auto lag = count_of(parts, "lag"))
            add("connected_slave_lag_seconds", "Seconds since the replica's last acknowledgement", Type::gauge,
                of_replica, static_cast<double>(*lag));
    }
}

void Metrics::add_databases(const InfoFields& info, const MetricLabels& labels) {
    for (const auto& [field, text] : info) {
        if (!field.starts_with("db") || !parse_int(std::string_view(field).substr(2))) continue;
        const MetricLabels of_database = with(labels, {{"db", field}});
        const InfoFields parts = parse_assignments(text);
        if (const auto keys = number_of(parts, "keys"))
            add("db_keys", "Number of keys in the database", Type::gauge, of_database, *keys);
        if (const auto expires = number_of(parts, "expires"))
            add("db_keys_expiring", "Keys with a time to live", Type::gauge, of_database, *expires);
        if (const auto ttl = number_of(parts, "avg_ttl"))
            add("db_avg_ttl_seconds", "Average time to live in seconds", Type::gauge, of_database, *ttl / 1000);
    }
}

std::vector<Metrics::Sample> Metrics::samples() const {
    std::vector<Sample> all;
    for (const auto& [name, family] : families_)
        for (const auto& [labels, value] : family.samples) all.push_back({name, labels, value});
    return all;
}

std::string Metrics::text() const {
    std::string out;
    for (const auto& [name, family] : families_) {
        out += fmt::format("# HELP {} {}\n# TYPE {} {}\n", name, family.help, name,
                           family.type == Type::counter ? "counter" : "gauge");
        for (const auto& [labels, value] : family.samples) {
            out += name + '{';
            for (size_t i = 0; i < labels.size(); i++)
                out += fmt::format("{}{}=\"{}\"", i > 0 ? "," : "", labels[i].first, escaped(labels[i].second));
            out += fmt::format("}} {}\n", value_text(value));
        }
    }
    return out;
}

}  // namespace redisctl::redis
