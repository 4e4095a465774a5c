// The layers above the login: capacity, version, disk and timing.
#include "base/text.h"
#include "redis/rdb_version.h"
#include "rules/fixes.h"
#include "rules/links/link_layers.h"

#include <fmt/format.h>

#include <algorithm>

namespace redisctl::rules {

namespace {

std::optional<LinkFault> output_buffer_fault(const InspectedLink& at) {
    if (!at.link.is_replication() || !at.link.is_in_trouble() || !repeats_full_resyncs(at)) return std::nullopt;
    const std::string limits = at.to.setting("client-output-buffer-limit").value_or("");
    const auto limit = redis::replica_buffer_limit(limits).value_or(redis::BufferLimit());
    const int64_t rate = at.to.write_rate.value_or(0);
    const int64_t seconds = std::max({int64_t{1}, at.to.counter("rdb_last_bgsave_time_sec").value_or(0),
                                      at.to.counter("rdb_current_bgsave_time_sec").value_or(0)});
    // From 7.0 on, a limit below the backlog's size has no effect.
    const int64_t hard = limit.hard == 0 ? 0 : std::max(limit.hard, at.to.number("repl-backlog-size").value_or(0));
    const bool overflows =
        (hard > 0 && rate * seconds > hard) || (limit.soft > 0 && rate * (seconds - limit.soft_seconds) > limit.soft);
    const bool has_closed = rate > 0 && at.to.counter("client_output_buffer_limit_disconnections") > 0;
    if (!overflows && !has_closed) return std::nullopt;
    const int64_t larger = std::max({4 * rate * seconds, 2 * limit.hard, int64_t{256} << 20}) >> 20;
    return LinkFault{
        Layer::capacity, at.link.to.name(), "client-output-buffer-limit",
        fmt::format("{} receives {}/s of writes, so a full resync exceeds its client-output-buffer-limit for replicas "
                    "({}) and starts over",
                    at.link.to.name(), human_bytes(rate), human_bytes(limit.hard > 0 ? limit.hard : limit.soft)),
        set_on(at.hints, *at.link.to.node, "client-output-buffer-limit",
               fmt::format("replica {0}mb {0}mb 60", larger))};
}

// A long save is harmless while data flows. Here the link has stayed down for longer than two attempts take.
std::optional<LinkFault> resync_timeout_fault(const InspectedLink& at) {
    if (!at.link.is_replication() || !at.link.is_in_trouble() || !repeats_full_resyncs(at)) return std::nullopt;
    const redis::NodeView& replica = *at.link.from.redis->view;
    const std::optional<int64_t> timeout = at.from.number("repl-timeout");
    const int64_t save = std::max(at.to.counter("rdb_last_bgsave_time_sec").value_or(0),
                                  at.to.counter("rdb_current_bgsave_time_sec").value_or(0));
    const int64_t down = replica.link_down_seconds.value_or(replica.uptime_seconds.value_or(0));
    const int64_t delay = at.to.number("repl-diskless-sync-delay").value_or(0);
    const bool receives_data = replica.loading == true || at.from.counter("master_sync_last_io_seconds_ago") == 0;
    if (!timeout || save < *timeout || down <= 2 * save + delay || receives_data) return std::nullopt;
    constexpr int64_t default_timeout = 60;
    return LinkFault{Layer::timing, at.link.from.name(), "repl-timeout",
                     fmt::format("{} has started {} full resyncs, and its RDB takes longer than repl-timeout ({} s)",
                                 at.link.to.name(), *at.to.counter("sync_full"), *timeout),
                     at.hints.command("config set", "repl-timeout", std::max(default_timeout, 4 * save))};
}

}  // namespace

bool repeats_full_resyncs(const InspectedLink& at) {
    const auto replicas = std::ranges::count(at.state.nodes, at.link.to.name(), &NodeState::master_node);
    return at.to.counter("sync_full") > replicas;
}

std::optional<LinkFault> capacity_fault(const InspectedLink& at) {
    const LinkEnd& to = at.link.to;
    const std::optional<int64_t> limit = at.to.counter("maxclients");
    const int64_t used = at.to.counter("connected_clients").value_or(0) + at.to.counter("connected_slaves").value_or(0);
    if (!at.link.is_broken() || !limit || used < *limit || at.to.counter("rejected_connections") == 0)
        return output_buffer_fault(at);
    const std::string larger = std::to_string(std::max<int64_t>(2 * *limit, 10'000));
    return LinkFault{Layer::capacity, to.name(), "maxclients",
                     fmt::format("{} has reached maxclients {}", to.name(), *limit),
                     to.sentinel != nullptr ? set_in_file(at.state, to.name(), {"maxclients " + larger})
                                            : set_on(at.hints, *to.node, "maxclients", larger)};
}

std::optional<LinkFault> version_fault(const InspectedLink& at) {
    const Link& link = at.link;
    if (!link.is_replication() || !link.is_in_trouble()) return std::nullopt;
    const redis::NodeView &replica = *link.from.redis->view, &master = *link.to.redis->view;
    if (redis::can_load({replica.server, replica.version}, {master.server, master.version}) != false)
        return std::nullopt;
    return LinkFault{Layer::version, link.from.name(), "version",
                     fmt::format("{} {} cannot read the RDB format of its master's {} {}", replica.server,
                                 replica.version, master.server, master.version),
                     fmt::format("upgrade {} to {} {}", link.from.name(), master.server, master.version)};
}

std::optional<LinkFault> disk_fault(const InspectedLink& at) {
    if (!at.link.is_in_trouble()) return std::nullopt;
    const auto cannot_save = [&](const LinkEnd& end, std::string_view effect) -> std::optional<LinkFault> {
        if (redis::text_of(end.inspection->info, "rdb_last_bgsave_status") != "err") return std::nullopt;
        const std::string directory = printable(end.inspection->setting("dir").value_or(""));
        // CONFIG GET dir is the result of getcwd(), which fails once the directory is deleted.
        if (directory.empty() && end.inspection->settings)
            return LinkFault{
                Layer::disk, end.name(), "dir",
                fmt::format("{} cannot save (its data directory was deleted), {}", end.name(), effect),
                fmt::format(
                    "set dir on {} to a writable directory; if it restarts before it has saved, its data is lost",
                    end.name())};
        return LinkFault{Layer::disk, end.name(), "dir",
                         fmt::format("{} cannot save to its directory {}, {}", end.name(), directory, effect),
                         fmt::format("free up disk space, or make {} writable on {}", directory, end.name())};
    };
    if (!at.link.is_replication())
        return at.link.state == LinkState::refused ? cannot_save(at.link.to, "and replies to PING with MISCONF")
                                                   : std::nullopt;
    if (at.to.setting("repl-diskless-sync") == "no" || at.link.to.redis->view->refuses_writes == "MISCONF")
        if (auto fault = cannot_save(at.link.to, "so a full resync is not possible")) return fault;
    return at.from.setting("repl-diskless-load") == "disabled"
               ? cannot_save(at.link.from, "so a full resync is not possible")
               : std::nullopt;
}

std::optional<LinkFault> timing_fault(const InspectedLink& at) {
    constexpr int64_t default_period = 10, default_timeout = 60;
    if (const auto delay = at.to.number("repl-diskless-sync-delay"); at.link.state == LinkState::resyncing &&
                                                                     at.to.setting("repl-diskless-sync") == "yes" &&
                                                                     delay > default_timeout)
        return LinkFault{
            Layer::timing, at.link.to.name(), "repl-diskless-sync-delay",
            fmt::format("{} waits {} s before a full resync (repl-diskless-sync-delay)", at.link.to.name(), *delay),
            set_on(at.hints, *at.link.to.node, "repl-diskless-sync-delay", "5")};
    if (const int64_t micros = at.to.number("rdb-key-save-delay").value_or(0) * redis::count_keys(at.to.info);
        at.link.is_replication() && at.link.is_in_trouble() && micros > default_timeout * 1'000'000)
        return LinkFault{
            Layer::timing, at.link.to.name(), "rdb-key-save-delay",
            fmt::format("rdb-key-save-delay makes a full resync from {} take {} s", at.link.to.name(),
                        micros / 1'000'000),
            // No command of Redis ends a save. After any other signal the server counts it as failed (MISCONF).
            fmt::format(
                "{}\na save in progress still uses the old delay; to abort it, send SIGUSR1 to the child process of {}",
                set_on(at.hints, *at.link.to.node, "rdb-key-save-delay", "0"), at.link.to.name())};
    const auto timeout = at.from.number("repl-timeout"), period = at.to.number("repl-ping-replica-period");
    if (!timeout || !period || *timeout > *period) return resync_timeout_fault(at);
    const bool period_is_long = *period > default_period && *timeout > default_period;
    const LinkEnd& end = period_is_long ? at.link.to : at.link.from;
    const std::string setting = period_is_long ? "repl-ping-replica-period" : "repl-timeout";
    return LinkFault{Layer::timing, end.name(), setting,
                     fmt::format("repl-timeout ({} on {}) is not greater than repl-ping-replica-period ({} on {}), so "
                                 "the link times out when nothing is written",
                                 *timeout, at.link.from.name(), *period, at.link.to.name()),
                     set_on(at.hints, *end.node, setting,
                            std::to_string(period_is_long ? default_period : std::max(default_timeout, 2 * *period)))};
}

}  // namespace redisctl::rules
