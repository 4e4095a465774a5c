#include "rules/trends.h"

#include "base/text.h"
#include "model/sentinel_group.h"
#include "model/services.h"
#include "redis/keyspace.h"
#include "rules/capacity.h"
#include "rules/trend_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <set>
#include <span>

namespace redisctl::rules {

namespace {

constexpr int64_t trend_mib = int64_t{1} << 20;

// A field of INFO, or the count in one of its errorstat_ lines.
int64_t sampled_value(const redis::Statistics& sample, std::string_view field) {
    if (field.starts_with("errorstat_")) return redis::statistic_of(sample.info, field, "count");
    return redis::count_of(sample.info, field).value_or(0);
}

// Whether the field grew by at least `step` in every interval. A burst, as in a failover, fills only one.
bool keeps_rising(const Samples& samples, std::string_view field, int64_t step = 1) {
    const auto pauses = [&](const redis::Statistics& earlier, const redis::Statistics& later) {
        return sampled_value(later, field) - sampled_value(earlier, field) < step;
    };
    return std::ranges::adjacent_find(samples, pauses) == samples.end();
}

int64_t rate_of(const SampledNode& at, std::string_view field) {
    const int64_t growth = sampled_value(at.samples.back(), field) - sampled_value(at.samples.front(), field);
    return std::max<int64_t>(1, static_cast<int64_t>(static_cast<double>(growth) / at.seconds_sampled()));
}

struct Rejection {
    std::string_view field, code, what;
    std::string (*hint)(const SampledNode&);
    // Probes and exporters fail to log in, or send a forbidden command, every few seconds.
    int64_t least_step = 1;
};

std::string login_hint(const SampledNode& at) {
    return "correct the user or password of the client, or a replica's masterauth; to find it: " +
           at.hints.command("cli", "--node", at.node.name, "--", "ACL", "LOG");
}

std::string permission_hint(const SampledNode& at) {
    return "grant the permission with ACL SETUSER; to see which one: " +
           at.hints.command("cli", "--node", at.node.name, "--", "ACL", "LOG");
}

std::string address_hint(const SampledNode& at) {
    std::string hint = "restart the client, or give it the address from: " + at.hints.command("uri");
    if (model::master_services(at.state).empty()) return hint;
    return fmt::format("if the client uses the master's Service, make it reconnect: {}\notherwise {}",
                       at.hints.command("cli", "--node", at.node.name, "--", "CLIENT", "KILL", "TYPE", "normal"), hint);
}

std::string memory_hint(const SampledNode& at) {
    return more_memory_hint(at.hints, at.state, at.node);
}

std::string replicas_hint(const SampledNode& at) {
    return "repair the replicas that fall behind: " + at.hints.command("replication-info");
}

std::string maxclients_hint(const SampledNode& at) {
    return at.hints.command("config set", "maxclients", std::max<int64_t>(2 * at.latest("maxclients"), 10'000));
}

std::string slow_reader_hint(const SampledNode& at) {
    return unread_replies_hint(at.hints, at.node);
}

std::string client_memory_hint(const SampledNode& at) {
    return "raise maxmemory-clients, or " + slow_reader_hint(at);
}

constexpr std::array rejections{
    Rejection{"errorstat_READONLY", "WRITES_TO_REPLICA", "writes with READONLY, because a client writes to a replica",
              address_hint},
    Rejection{"errorstat_OOM", "WRITES_REFUSED", "writes with OOM, because its memory is full", memory_hint},
    Rejection{"errorstat_NOREPLICAS", "WRITES_REFUSED", "writes with NOREPLICAS, because too few replicas are in sync",
              replicas_hint},
    Rejection{"rejected_connections", "MAXCLIENTS_NEARLY_REACHED", "connections, because it keeps reaching maxclients",
              maxclients_hint},
    Rejection{"errorstat_WRONGPASS", "COMMANDS_REJECTED", "logins with WRONGPASS", login_hint, 3},
    Rejection{"errorstat_NOAUTH", "COMMANDS_REJECTED", "commands with NOAUTH", login_hint, 3},
    Rejection{"errorstat_NOPERM", "COMMANDS_REJECTED", "commands with NOPERM", permission_hint, 3},
    Rejection{"evicted_clients", "COMMANDS_REJECTED", "clients whose buffers exceed maxmemory-clients",
              client_memory_hint},
    Rejection{"client_output_buffer_limit_disconnections", "COMMANDS_REJECTED",
              "clients whose replies exceed client-output-buffer-limit", slow_reader_hint},
};

// Replicas and Sentinels are refused too while they reconnect, and the counters do not say who was.
bool has_reconnecting_links(const InstanceState& state) {
    return std::ranges::any_of(state.findings, [](const Finding& finding) {
        const std::string& code = finding.code;
        const bool is_of_sentinels = code.starts_with("SENTINEL_") && finding.severity != Severity::info;
        return is_of_sentinels || code == "REPLICA_LINK_DOWN" || code == "REPLICA_SYNCING";
    });
}

// A replica sends a PING before its AUTH (redis src/replication.c syncWithMaster), and so does redisctl at a host that
// it has discovered. Only the first sample has the statistics of commands.
int64_t rejections_of_clients(const SampledNode& at, std::string_view field) {
    const int64_t count = sampled_value(at.samples.back(), field);
    if (field != "errorstat_NOAUTH") return count;
    return count - redis::statistic_of(at.samples.front().info, "cmdstat_ping", "rejected_calls");
}

std::optional<Trend> rejected_requests(const SampledNode& at) {
    constexpr int64_t least_count = 10;
    const bool is_first = at.samples.size() == 1;
    const bool is_idle = redis::text_of(at.samples.back().info, "instantaneous_input_kbps") == "0.00";
    for (const Rejection& rejection : rejections) {
        if (rejections_of_clients(at, rejection.field) < least_count) continue;
        const bool is_about_logins = rejection.hint == login_hint || rejection.hint == permission_hint;
        if (is_about_logins && has_reconnecting_links(at.state)) continue;
        // The counter also includes the connections that protected mode refuses, which the links' findings explain.
        if (rejection.hint == maxclients_hint && 2 * at.latest("connected_clients") < at.latest("maxclients")) continue;
        if (is_first && is_idle && rejection.field.starts_with("errorstat_")) continue;
        if (!keeps_rising(at.samples, rejection.field, rejection.least_step)) continue;
        return Trend{std::string(rejection.code),
                     fmt::format("{} is refusing {} ({} per second)", at.node.name, rejection.what,
                                 rate_of(at, rejection.field)),
                     rejection.hint(at)};
    }
    return std::nullopt;
}

// Such as a script that is missing or broken, or a key of the wrong type.
std::optional<Trend> failing_command(const SampledNode& at) {
    constexpr int64_t least_count = 10, least_step = 3;
    // Libraries and exporters try these, and go on after an error.
    constexpr auto optional_commands =
        std::to_array<std::string_view>({"auth", "client", "cluster", "command", "config", "hello", "latency", "psync",
                                         "readonly", "replconf", "xgroup"});
    if (rejected_requests(at)) return std::nullopt;
    for (const std::string& name : redis::commands_run(at.samples.back().info)) {
        if (std::ranges::count(optional_commands, name.substr(0, name.find('|'))) > 0) continue;
        const auto count = [&](const redis::Statistics& sample, std::string_view what) {
            return redis::statistic_of(sample.info, "cmdstat_" + name, what);
        };
        const auto mostly_works = [&](const redis::Statistics& earlier, const redis::Statistics& later) {
            const int64_t failed = count(later, "failed_calls") - count(earlier, "failed_calls");
            return failed < least_step || 2 * failed < count(later, "calls") - count(earlier, "calls");
        };
        if (count(at.samples.back(), "failed_calls") < least_count) continue;
        if (std::ranges::adjacent_find(at.samples, mostly_works) != at.samples.end()) continue;
        return Trend{"COMMANDS_REJECTED",
                     fmt::format("most {} commands on {} are failing", printable(upper(name)), at.node.name),
                     "correct the client, or the script or key that it uses; to find it: " +
                         at.hints.command("clients", at.node.name)};
    }
    return std::nullopt;
}

// The errors that no command's statistics account for. Libraries probe for commands such as CLIENT SETINFO when they
// connect, and go on after an error.
int64_t unknown_command_count(const redis::Statistics& sample) {
    constexpr int64_t probes_per_connection = 4;
    int64_t count = sampled_value(sample, "errorstat_ERR");
    for (const std::string& name : redis::commands_run(sample.info))
        count -= redis::statistic_of(sample.info, "cmdstat_" + name, "failed_calls");
    return count - probes_per_connection * sampled_value(sample, "total_connections_received");
}

std::optional<Trend> unknown_commands(const SampledNode& at) {
    constexpr int64_t least_count = 100, least_step = 5;
    if (sampled_value(at.samples.back(), "errorstat_ERR") < least_count) return std::nullopt;
    const auto pauses = [](const redis::Statistics& earlier, const redis::Statistics& later) {
        return unknown_command_count(later) - unknown_command_count(earlier) < least_step;
    };
    if (std::ranges::adjacent_find(at.samples, pauses) != at.samples.end()) return std::nullopt;
    return Trend{"COMMANDS_REJECTED",
                 fmt::format("{} is refusing unknown, disabled or malformed commands ({} per second)", at.node.name,
                             rate_of(at, "errorstat_ERR")),
                 "load the missing module, remove the rename-command, or correct the client; to find it: " +
                     at.hints.command("clients", at.node.name)};
}

// A replica that keeps up has, one sample later, all that its master had. The bytes in flight do not matter then.
std::optional<Trend> lasting_lag(const SampledNode& at) {
    if (at.node.view->link_up != true || at.node.lag_bytes.value_or(0) < trend_mib) return std::nullopt;
    if (at.master_samples == nullptr || at.master_samples->size() != at.samples.size()) return std::nullopt;
    const int64_t applied = at.latest("slave_repl_offset");
    if (applied >= sampled_value(at.master_samples->front(), "master_repl_offset")) return std::nullopt;
    const int64_t before = *at.node.lag_bytes;
    const int64_t now = sampled_value(at.master_samples->back(), "master_repl_offset") - applied;
    const bool catches_up = now < before / 5 * 4;
    std::string_view course;
    if (now > before) course = ", and falling further behind";
    if (catches_up) course = ", but catching up";
    return Trend{
        "REPLICA_LAGS",
        fmt::format("{} is {} behind {}{}: it serves stale data, and a failover to it would lose writes", at.node.name,
                    human_bytes(now), at.node.master_node, course),
        "give the replica more bandwidth or CPU, or reduce the writes; to see the load: " + at.hints.command("stats"),
        catches_up ? Severity::info : Severity::warning};
}

std::optional<Trend> missing_acknowledgements(const SampledNode& at) {
    constexpr int64_t longest_silence = 10;
    if (at.node.view->link_up != true || at.node.lag_seconds.value_or(0) < longest_silence) return std::nullopt;
    return Trend{
        "REPLICA_LAGS",
        fmt::format("the last acknowledgement from {} reached the master {} s ago", at.node.name, *at.node.lag_seconds),
        fmt::format("repair the network between {} and {}", at.node.name, at.node.master_node)};
}

int64_t command_calls(const SampledNode& at, const std::string& command) {
    return redis::statistic_of(at.samples.back().info, "cmdstat_" + command, "calls");
}

// A replica attaches after each promotion, and again if it then moves to the Service. Between two promotions of a node
// lies a command that has demoted it.
int64_t resyncs_by_failovers(const SampledNode& at) {
    if (at.node.view->replid2.empty()) return 0;
    const int64_t demotions =
        command_calls(at, "replicaof") + command_calls(at, "slaveof") + command_calls(at, "failover");
    return 2 * at.latest("connected_slaves") * (demotions + 1);
}

// The servers record only the time of the latest event. With a count this high, the earlier ones are recent too.
bool is_count_recent(const SampledNode& at, int64_t count) {
    constexpr int64_t longest_mean_gap_seconds = 600;
    return count * longest_mean_gap_seconds >= at.latest("uptime_in_seconds");
}

std::string reconnects_hint(const SampledNode& at, bool has_full_resyncs) {
    std::string hint = at.hints.look_at(at.node);
    if (hint.empty()) hint = "the log of " + at.node.name + " says why the link breaks";
    if (!has_full_resyncs) return hint;
    if (const std::string buffer = replica_buffer_hint(at.hints, at.node); !buffer.empty()) return buffer + "\n" + hint;
    return "to avoid the full resyncs: " + larger_backlog_hint(at.hints, *at.node.view, 0) + "\n" + hint;
}

// A failover or a backup adds one resync. Only a link that breaks again and again adds many, and is always new.
std::optional<Trend> repeated_resyncs(const SampledNode& at) {
    constexpr int64_t least_per_replica = 5, longest_link_seconds = 120, new_link_seconds = 30;
    const int64_t least = least_per_replica * at.latest("connected_slaves");
    if (!at.node.is_master() || least == 0) return std::nullopt;
    const auto has_restarted = [&](const NodeState& node) {
        if (!node.is_replica()) return false;
        const int64_t uptime = node.view->uptime_seconds.value_or(0) + 1;
        return uptime <= longest_link_seconds && least_per_replica * uptime < at.latest("uptime_in_seconds");
    };
    const auto restarted = std::ranges::find_if(at.state.nodes, has_restarted);
    const bool has_restart = restarted != at.state.nodes.end();
    // A replica that restarts without its data tries no partial resync, like a backup. Pods count their restarts.
    const char* failures = has_restart && restarted->pod.empty() ? "sync_full" : "sync_partial_err";
    const auto resyncs_in = [&](const redis::Statistics& sample) {
        return sampled_value(sample, "sync_partial_ok") + sampled_value(sample, failures);
    };
    const int64_t resyncs = resyncs_in(at.samples.back());
    const int64_t link_seconds = at.samples.back().newest_link_seconds.value_or(0);
    if (resyncs < least || link_seconds > longest_link_seconds) return std::nullopt;
    if (resyncs - resyncs_by_failovers(at) < least && !keeps_rising(at.samples, "sync_partial_ok")) return std::nullopt;

    const bool is_dated = at.samples.back().newest_link_seconds.has_value();
    const bool has_just_broken = is_dated && link_seconds <= new_link_seconds && !has_restart;
    const bool continues = resyncs > resyncs_in(at.samples.front()) || has_just_broken || is_count_recent(at, resyncs);
    std::string message =
        fmt::format("the replicas of {} have reconnected {} in {}, and {} of those needed a full resync", at.node.name,
                    counted(resyncs, "time"), rough_time(1000 * at.latest("uptime_in_seconds")), at.latest(failures));
    if (has_restart)
        message += fmt::format("; {} restarted {} s ago", restarted->name, restarted->view->uptime_seconds.value_or(0));
    else if (is_dated)
        message += fmt::format("; the latest was {} s ago", link_seconds);
    return Trend{"REPLICA_RECONNECTS", message, reconnects_hint(at, at.latest("sync_partial_err") >= least_per_replica),
                 continues ? Severity::warning : Severity::info};
}

// In each failover the Sentinels send SLAVEOF to every node. redisctl itself uses REPLICAOF.
std::optional<Trend> repeated_elections(const SampledNode& at) {
    constexpr int64_t least_failovers = 5, recent_ms = 300'000;
    int64_t epoch = 0, master_for_ms = 0, down_after = 0;
    for (const SentinelState& sentinel : at.state.sentinels) {
        if (!sentinel.master) continue;
        epoch = std::max(epoch, sentinel.master->config_epoch.value_or(0));
        // A reset or a restart of one Sentinel also starts this clock anew.
        master_for_ms = std::max(master_for_ms, sentinel.master->reported_role_ms.value_or(0));
        down_after = std::max(down_after, sentinel.master->down_after_ms.value_or(0));
    }
    const bool was_elected = at.node.is_master() && command_calls(at, "slaveof") > 0;
    if (!was_elected || epoch < least_failovers || master_for_ms > recent_ms) return std::nullopt;

    // A master that has crashed has lost its count, so that of any node will do.
    int64_t orders = 0;
    for (const Samples& samples : at.all_samples)
        if (!samples.empty())
            orders = std::max(orders, redis::statistic_of(samples.front().info, "cmdstat_slaveof", "calls"));
    const std::string latest = rough_time(master_for_ms);
    if (orders >= least_failovers)
        return Trend{
            "FAILOVERS_REPEAT",
            fmt::format("the Sentinels have failed over {}, most recently {} ago: they replace a master that is silent "
                        "for {} ms",
                        counted(std::min(orders, epoch), "time"), latest, down_after),
            "if those failovers were not planned: " +
                at.hints.command("sentinel set", "down-after-milliseconds", std::max<int64_t>(2 * down_after, 5'000))};

    // A rolling restart looks the same as masters that crash in turn, so this is no warning.
    const auto has_restarted = [](const NodeState& node) {
        return node.view && node.view->uptime_seconds < recent_ms / 1000;
    };
    const int64_t restarted = std::ranges::count_if(at.state.nodes, has_restarted);
    if (restarted < 2) return std::nullopt;
    return Trend{
        "FAILOVERS_REPEAT",
        fmt::format(
            "the Sentinels have held {} elections, most recently {} ago, and {} nodes have restarted in the last {}",
            epoch, latest, restarted, rough_time(recent_ms)),
        "if the restarts were not planned: " + at.hints.read_log(at.node, ""), Severity::info};
}

std::optional<Trend> repeated_restarts(const SampledNode& at) {
    constexpr int64_t least_restarts = 5, recent_seconds = 600;
    const int64_t uptime = at.latest("uptime_in_seconds");
    if (at.node.restarts.value_or(0) < least_restarts || uptime > recent_seconds) return std::nullopt;
    return Trend{"POD_RESTARTS",
                 fmt::format("the containers of {} have restarted {} times, and the server started {} s ago",
                             at.node.name, *at.node.restarts, uptime),
                 "to see why they stopped: " + at.hints.kubectl("describe pod", at.node.pod)};
}

std::optional<Trend> unbounded_aof(const SampledNode& at) {
    constexpr int64_t default_rewrite_size = 64 * trend_mib;
    const int64_t size = at.latest("aof_current_size");
    const int64_t data = at.latest("used_memory");
    if (size < default_rewrite_size || size / 4 < data) return std::nullopt;
    if (at.samples.size() > 1 && at.samples.back().aof_rewrite_percentage != 0) return std::nullopt;
    return Trend{"AOF_GROWS",
                 fmt::format("the AOF of {} is never rewritten, and has grown to {} for {} of data: it slows down "
                             "each restart, and will fill the disk",
                             at.node.name, human_bytes(size), human_bytes(data)),
                 at.hints.command("config set", "auto-aof-rewrite-percentage", 100)};
}

// Unlike a latency event, this needs no setting. The server counts each write that has waited 2 s for an fsync.
std::optional<Trend> slow_fsync(const SampledNode& at) {
    constexpr int64_t least_delays = 3;
    const int64_t delays = at.latest("aof_delayed_fsync");
    const auto is_syncing = [](const redis::Statistics& sample) {
        return sampled_value(sample, "aof_pending_bio_fsync") > 0;
    };
    if (delays < least_delays || !std::ranges::all_of(at.samples, is_syncing)) return std::nullopt;
    return Trend{"SERVER_STALLS",
                 fmt::format("the disk of {} is too slow for its AOF: an fsync has blocked writes {}", at.node.name,
                             counted(delays, "time")),
                 "move the AOF to a faster disk; if that happens only during saves: " +
                     at.hints.command("config set", "no-appendfsync-on-rewrite", "yes")};
}

std::optional<Trend> growing_client_buffers(const SampledNode& at) {
    constexpr std::string_view field = "mem_clients_normal";
    // Each idle connection has buffers too.
    const int64_t usual = 16 * trend_mib + at.latest("connected_clients") * (trend_mib / 16);
    if (at.latest(field) < usual || !keeps_rising(at.samples, field, trend_mib / 16)) return std::nullopt;
    return Trend{"BUFFERS_GROW",
                 fmt::format("the client buffers of {} hold {}, and grow by {} per second", at.node.name,
                             human_bytes(at.latest(field)), human_bytes(rate_of(at, field))),
                 slow_reader_hint(at)};
}

// Without eviction the server refuses writes instead, and that finding names the buffers.
std::optional<Trend> displacing_client_buffers(const SampledNode& at) {
    const int64_t limit = at.latest("maxmemory");
    const int64_t usual = at.latest("connected_clients") * (trend_mib / 16);
    const auto is_filled = [&](const redis::Statistics& sample) {
        return sampled_value(sample, "mem_clients_normal") > usual + limit / 2;
    };
    if (limit == 0 || !at.node.is_master() || !redis::can_evict(at.samples.back().info)) return std::nullopt;
    if (!std::ranges::all_of(at.samples, is_filled)) return std::nullopt;
    return Trend{"BUFFERS_GROW",
                 fmt::format("the client buffers of {} hold {} of its maxmemory {}, so keys are evicted for them",
                             at.node.name, human_bytes(at.latest("mem_clients_normal")), human_bytes(limit)),
                 slow_reader_hint(at)};
}

// A stuck client's buffer stops growing when the writes pause, but stays.
std::optional<Trend> dominating_client_buffers(const SampledNode& at) {
    const int64_t usual = 16 * trend_mib + at.latest("connected_clients") * (trend_mib / 16);
    const auto holds_most_memory = [&](const redis::Statistics& sample) {
        return sampled_value(sample, "mem_clients_normal") > std::max(usual, sampled_value(sample, "used_memory") / 2);
    };
    if (!std::ranges::all_of(at.samples, holds_most_memory)) return std::nullopt;
    return Trend{"BUFFERS_GROW",
                 fmt::format("the client buffers of {} hold {} of the {} that it uses", at.node.name,
                             human_bytes(at.latest("mem_clients_normal")), human_bytes(at.latest("used_memory"))),
                 slow_reader_hint(at)};
}

// A client's query buffer keeps the size of a large value for seconds, so an empty cache can look full.
bool is_mostly_empty(const SampledNode& at) {
    return at.latest("used_memory") < at.latest("maxmemory") / 2 ||
           redis::keys_by_database(at.samples.back().info).empty();
}

// A cache that evicts stays full, unless its keys expire or are flushed.
bool is_cold_after_evictions(const SampledNode& at) {
    const bool was_flushed = command_calls(at, "flushall") + command_calls(at, "flushdb") > 0;
    const int64_t removed = at.latest("expired_keys") + command_calls(at, "del") + command_calls(at, "unlink");
    return is_mostly_empty(at) && at.latest("evicted_keys") > removed && !was_flushed;
}

// A server evicts every key for a value that exceeds maxmemory. With an allkeys policy, it refuses a write only after
// that, so the counters show it also between two such values.
std::optional<Trend> emptied_cache(const SampledNode& at) {
    const int64_t limit = at.latest("maxmemory"), peak = at.latest("used_memory_peak");
    const int64_t refusals = sampled_value(at.samples.back(), "errorstat_OOM");
    const bool evicts_any_key = redis::text_of(at.samples.back().info, "maxmemory_policy").starts_with("allkeys-");
    if (!at.node.is_master() || !evicts_any_key || limit == 0 || at.latest("evicted_keys") == 0) return std::nullopt;
    // Without the peak, the refusals may date from another policy.
    if (peak < limit + limit / 8) return std::nullopt;
    if (refusals < 2 && !is_cold_after_evictions(at)) return std::nullopt;
    const std::string effect = refusals > 0 ? fmt::format(", and refused {} with OOM", counted(refusals, "write")) : "";
    return Trend{"CACHE_EMPTIED",
                 fmt::format("{} has evicted most of its keys at once{}: a value or a client buffer is too large for "
                             "its maxmemory {} (peak: {})",
                             at.node.name, effect, human_bytes(limit), human_bytes(peak)),
                 fmt::format("store smaller values, or raise maxmemory; to find the client: {}\n"
                             "once it is corrected: {}",
                             at.hints.command("clients", at.node.name),
                             at.hints.command("cli", "--node", at.node.name, "--", "CONFIG", "RESETSTAT")),
                 is_mostly_empty(at) || is_count_recent(at, refusals) ? Severity::warning : Severity::info};
}

std::optional<Trend> nearly_full_machine(const SampledNode& at) {
    const int64_t total = at.latest("total_system_memory"), used = at.latest("used_memory");
    if (total == 0 || used < total / 10 * 9) return std::nullopt;
    return Trend{"MEMORY_NEARLY_FULL",
                 fmt::format("{} uses {} of its machine's {}: a save or a few more writes can get it killed",
                             at.node.name, human_bytes(used), human_bytes(total)),
                 "add memory, or delete large keys: " + at.hints.command("bigkeys")};
}

std::optional<Trend> filling_memory(const SampledNode& at) {
    constexpr std::string_view field = "used_memory";
    constexpr int64_t notice_seconds = 600;
    const bool has_maxmemory = at.latest("maxmemory") > 0;
    const int64_t limit = at.latest(has_maxmemory ? "maxmemory" : "total_system_memory");
    const int64_t left = limit - at.latest(field);
    if (!at.node.is_master() || left <= 0) return std::nullopt;
    if (has_maxmemory && redis::can_evict(at.samples.back().info)) return std::nullopt;
    const std::string kilobytes = redis::text_of(at.samples.front().info, "instantaneous_input_kbps");
    const int64_t input = 1024 * parse_int(kilobytes.substr(0, kilobytes.find('.'))).value_or(0);
    const bool may_fill = left <= limit / 5 || (left <= limit / 2 && left <= input * notice_seconds);
    if (!may_fill) return std::nullopt;
    if (!keeps_rising(at.samples, field, left / notice_seconds + 1)) return std::nullopt;
    // Connections, including ours, take memory too.
    if (!keeps_rising(at.samples, "rdb_changes_since_last_save")) return std::nullopt;
    const int64_t seconds = left / rate_of(at, field) + 1;
    if (!has_maxmemory)
        return Trend{"MEMORY_NEARLY_FULL",
                     fmt::format("{} has no maxmemory, and will fill its machine's memory of {} within {} s",
                                 at.node.name, human_bytes(limit), seconds),
                     "stop the writes, or delete large keys: " + at.hints.command("bigkeys")};
    return Trend{"MEMORY_NEARLY_FULL",
                 fmt::format("{} will reach its maxmemory {} in about {} s, and then refuse writes (OOM)", at.node.name,
                             human_bytes(limit), seconds),
                 memory_hint(at)};
}

struct TrendRule {
    std::optional<Trend> (*test)(const SampledNode&);
    size_t samples;
};

// Causes come before their possible effects.
constexpr std::array trend_rules{
    TrendRule{logged_slow_commands, 1},
    TrendRule{saturating_command, 2},
    TrendRule{unlogged_slow_command, 1},
    TrendRule{newly_slow_commands, max_samples},
    TrendRule{slow_fsync, max_samples},
    TrendRule{internal_stall, 1},
    TrendRule{growing_client_buffers, max_samples},
    TrendRule{displacing_client_buffers, max_samples},
    TrendRule{dominating_client_buffers, max_samples},
    TrendRule{repeated_restarts, 1},
    TrendRule{emptied_cache, 1},
    TrendRule{rejected_requests, max_samples},
    TrendRule{failing_command, max_samples},
    TrendRule{unknown_commands, max_samples},
    TrendRule{missing_acknowledgements, 1},
    TrendRule{lasting_lag, max_samples},
    TrendRule{repeated_elections, 1},
    TrendRule{repeated_resyncs, max_samples},
    TrendRule{filling_memory, max_samples},
    TrendRule{nearly_full_machine, 1},
    TrendRule{unbounded_aof, 2},
};

// With one sample, a large reply that is being sent can look like a stuck client. `status` samples again.
constexpr std::array standing_risk_rules{
    TrendRule{displacing_client_buffers, 1},
    TrendRule{dominating_client_buffers, 1},
    TrendRule{emptied_cache, 1},
    TrendRule{nearly_full_machine, 1},
};

// Returns whether a rule needs another sample.
bool apply_trend_rules(std::span<const TrendRule> rules, const InstanceState& state,
                       const std::vector<Samples>& samples, Findings& out) {
    std::map<std::string_view, const Samples*> by_name;
    for (size_t i = 0; i < samples.size(); i++) by_name[state.nodes[i].name] = &samples[i];
    std::set<std::pair<std::string, size_t>> warned;
    bool needs_sample = false;
    for (const TrendRule& rule : rules)
        for (size_t i = 0; i < samples.size(); i++) {
            if (samples[i].empty()) continue;
            const NodeState& node = state.nodes[i];
            std::optional<Trend> trend = rule.test({state, node, samples[i], by_name[node.master_node], samples, out});
            if (!trend || warned.contains({trend->code, i})) continue;
            if (samples[i].size() < rule.samples) {
                needs_sample = true;
                continue;
            }
            if (trend->severity == Severity::warning) warned.emplace(trend->code, i);
            out.add(trend->severity, trend->code, node.name, std::move(trend->message), std::move(trend->hint));
        }
    return needs_sample;
}

// One stalled Sentinel is harmless, because the others still have a majority.
void about_tilted_majority(Findings& out, const InstanceState& state) {
    const auto is_tilted = [](const SentinelState& one) { return one.view && one.view->tilt == true; };
    if (2 * std::ranges::count_if(state.sentinels, is_tilted) <= std::ssize(state.sentinels)) return;
    for (const SentinelState& sentinel : state.sentinels)
        if (is_tilted(sentinel)) add_tilt(out, sentinel);
}

}  // namespace

double SampledNode::seconds_sampled() const {
    const std::chrono::duration<double> elapsed = samples.back().read_at - samples.front().read_at;
    return std::max(elapsed.count(), 1.0);
}

Trends find_trends(const InstanceState& state, const std::vector<Samples>& samples) {
    Findings out(state);
    const bool needs_sample = apply_trend_rules(trend_rules, state, samples, out);
    about_tilted_majority(out, state);
    return {out.take(), needs_sample};
}

std::vector<Finding> find_standing_risks(const InstanceState& state, const std::vector<Samples>& samples) {
    Findings out(state);
    apply_trend_rules(standing_risk_rules, state, samples, out);
    return out.take();
}

}  // namespace redisctl::rules
