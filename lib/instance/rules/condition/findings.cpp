#include "rules/condition/findings.h"

#include "base/text.h"
#include "fleet/process.h"
#include "model/instance_state.h"
#include "model/lag.h"
#include "model/replication.h"
#include "model/system.h"
#include "rules/capacity.h"
#include "rules/findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl::rules {

namespace {

using redis::Role;

// The backlog should cover a disconnection this long: replacing a pod takes about a minute.
constexpr int64_t least_backlog_seconds = 60;
// A fraction of the available memory. Above it, the next burst may not fit.
constexpr double nearly_full = 0.9;
// A server without data restarts within this time.
constexpr int64_t quick_restart_ms = 1'000;
// Seconds since a replica's last ACK, which it sends every second. The charts' guide calls 10 s an alarm, 30 s a fault.
constexpr int64_t lag_alarm = 10, lag_fault = 30;

class Examination {
  public:
    Examination(const InstanceState& state, const Surroundings& surroundings)
        : state_(state), around_(surroundings), out_(state) {}

    std::vector<Finding> run() {
        for (size_t i = 0; i < state_.nodes.size(); i++) {
            if (!state_.nodes[i].view) {
                about_late_silence(i);
                continue;
            }
            about_unread_facts(state_.nodes[i]);
            about_persistence(i);
            about_memory(i);
            about_refusals(i);
            about_replica(i);
            about_lag(i);
        }
        for (const SentinelState& sentinel : state_.sentinels)
            if (sentinel.master && sentinel.group.error)
                add_unknown(sentinel.name, "replicas and peers", *sentinel.group.error);
        about_backlog();
        find_early_warnings(out_, state_);
        find_about_risks(out_, state_, around_);
        find_about_names(out_, state_);
        find_about_pods(out_, state_, around_);
        if (around_.wishes) find_about_wishes(out_, state_, *around_.wishes);
        return out_.take();
    }

  private:
    const std::string& name(size_t i) const { return state_.nodes[i].name; }
    bool is_master(size_t i) const { return state_.nodes[i].view->role == Role::master; }

    std::string text(size_t i, std::string_view key) const { return redis::text_of(state_.nodes[i].info, key); }
    std::optional<int64_t> count(size_t i, std::string_view key) const {
        return redis::count_of(state_.nodes[i].info, key);
    }

    void add_unknown(const std::string& process, std::string_view what, const Error& error) {
        out_.add(
            Severity::info, "CONDITION_UNKNOWN", process,
            fmt::format("the {} of {} could not be read ({}), so they were not checked", what, process, error.message),
            error.hint);
    }

    void about_unread_facts(const NodeState& node) {
        const bool has_users = model::at_least(node.view->version, "6.0") == true;
        if (!node.settings) add_unknown(node.name, "settings", node.settings.error());
        if (!node.users && has_users) add_unknown(node.name, "ACL users", node.users.error());
        // They matter only in a comparison with another node.
        if (!node.modules && state_.nodes.size() > 1) add_unknown(node.name, "modules", node.modules.error());
    }

    // No other finding reports a node that answered the first round.
    void about_late_silence(size_t i) {
        if (!state_.nodes[i].first_view) return;
        out_.add(Severity::info, "CONDITION_UNKNOWN", name(i),
                 fmt::format("the details of {} could not be read ({}), so they were not checked", name(i),
                             state_.nodes[i].view.error().message),
                 out_.command("latency"));
    }

    std::string memory_hint(size_t i) const { return more_memory_hint(out_, state_, state_.nodes[i]); }

    PersistenceAtStart at_start(const NodeState& node) const {
        const auto found = around_.persistence_at_start.find(node.name);
        return found != around_.persistence_at_start.end() ? found->second : PersistenceAtStart();
    }

    void about_unsaved_master(size_t i, const std::vector<std::string>& temporary) {
        // No failover happens during its restart, so all replicas resync from whatever data it returns with.
        const bool comes_back_as_master =
            state_.sentinels.empty() ? !model::decided_elsewhere(state_.system) : slow_to_notice();
        const bool has_replicas = state_.nodes.size() > 1;
        std::string message =
            temporary.empty()
                ? fmt::format("{} has no persistence (save \"\", appendonly no): after a restart it is empty", name(i))
                : fmt::format(
                      "{} has persistence only until it restarts ({} is set only at run time): then it loses "
                      "data",
                      name(i), fmt::join(temporary, ", "));
        if (has_replicas) message += ", and its replicas lose their data too";
        if (has_replicas && comes_back_as_master && !state_.sentinels.empty())
            message += ", before a Sentinel notices the restart";
        out_.add(comes_back_as_master && has_replicas ? Severity::critical : Severity::warning, "MASTER_NOT_PERSISTENT",
                 name(i), message,
                 temporary.empty() ? line_that_saves(i) : keep_directives_hint(state_, state_.nodes[i], temporary));
    }

    void about_lasting_persistence(size_t i) {
        const NodeState& node = state_.nodes[i];
        std::vector<std::string> temporary = persistence_lost_at_restart(node, at_start(node));
        if (is_master(i) && persists_after_restart(node, at_start(node)) == false)
            return about_unsaved_master(i, temporary);
        // AOF_NOT_LOADED reports an AOF under the operator.
        if (around_.wishes) std::erase(temporary, "appendonly yes");
        if (temporary.empty()) return;
        out_.add(
            Severity::warning, "PERSISTENCE_NOT_PERMANENT", name(i),
            fmt::format("{} has {} only at run time: a restart turns it off", name(i), fmt::join(temporary, " and ")),
            keep_directives_hint(state_, node, temporary));
    }

    void about_persistence(size_t i) {
        about_lasting_persistence(i);
        if (text(i, "rdb_last_bgsave_status") == "err") about_failed_save(i);
        if (text(i, "aof_enabled") == "1" && text(i, "aof_last_write_status") == "err")
            out_.add(Severity::critical, "AOF_WRITE_FAILED", name(i),
                     fmt::format("{} cannot write its AOF, and refuses writes until this is fixed", name(i)),
                     out_.look_at(state_.nodes[i]));
        else if (text(i, "aof_enabled") == "1" && text(i, "aof_last_bgrewrite_status") == "err")
            out_.add(Severity::warning, "AOF_REWRITE_FAILED", name(i),
                     fmt::format("the last AOF rewrite of {} failed: the file grows until the disk is full", name(i)),
                     out_.look_at(state_.nodes[i]));
    }

    void about_failed_save(size_t i) {
        const std::string* directory = state_.nodes[i].find_setting("dir");
        const ProcessState* inspection = state_.inspected(name(i));
        const bool goes_on = inspection != nullptr && inspection->setting("stop-writes-on-bgsave-error") == "no";
        out_.add(
            is_master(i) && !goes_on ? Severity::critical : Severity::warning, "SAVE_FAILED", name(i),
            fmt::format(
                "the last save of {} failed; a master with stop-writes-on-bgsave-error refuses all writes (MISCONF)",
                name(i)),
            fmt::format("{}\ndepending on the error in the log, free up disk space or memory, or make {} writable on "
                        "{}, then: {}",
                        out_.read_log(state_.nodes[i], {}),
                        directory != nullptr ? printable(*directory) : "the data directory", name(i),
                        out_.command("bgsave", "--node", name(i), "--until-done")));
    }

    // A node with persistence can take over. If none has it, enable it on all; a crash before the first save still
    // empties them.
    std::string line_that_saves(size_t i) const {
        const auto may_persist = [&](const NodeState& node) {
            return node.view && persists_after_restart(node, at_start(node)) != false;
        };
        if (std::ranges::any_of(state_.nodes, may_persist)) return out_.command("failover", "--dry-run");
        if (!has_lasting_directory(i))
            return "mount a PersistentVolume at the data directory (dir), and enable save or appendonly in the pod "
                   "template; a cache needs neither";
        return enable_persistence_hint(state_, state_.nodes[i], "save", "3600 1 300 100 60 10000",
                                       out_.command("config set").arguments());
    }

    bool has_lasting_directory(size_t i) const {
        const kube::Pod* pod = kube::pod_named(state_.pods, state_.nodes[i].pod);
        const std::string* directory = state_.nodes[i].find_setting("dir");
        if (pod == nullptr || directory == nullptr) return true;
        for (const fleet::Process& process : fleet::processes(*pod)) {
            const kube::VolumeMount* mount = fleet::mount_of(*process.container, *directory);
            if (process.kind != fleet::NodeKind::redis || mount == nullptr) continue;
            const auto volume = std::ranges::find(pod->volumes, mount->volume, &kube::Volume::name);
            if (volume == pod->volumes.end()) continue;
            const bool is_temporary = volume->type == "emptyDir" || volume->type == "ephemeral";
            return !is_temporary && volume->config_map.empty() && volume->secret_name.empty();
        }
        return false;
    }

    // Sentinels replace a master only after down-after-milliseconds, and a supervisor restarts it sooner.
    bool slow_to_notice() const {
        return std::ranges::any_of(state_.sentinels, [](const auto& sentinel) {
            return sentinel.master && sentinel.master->down_after_ms.value_or(0) > quick_restart_ms;
        });
    }

    void about_memory(size_t i) {
        const std::optional<int64_t> used = count(i, "used_memory"), resident = count(i, "used_memory_rss");
        const int64_t limit = count(i, "maxmemory").value_or(0);
        const std::string policy = text(i, "maxmemory_policy");
        if (limit > 0 && !policy.empty() && policy != "noeviction") {
            const int64_t evicted = count(i, "evicted_keys").value_or(0);
            if (is_master(i))
                out_.add(Severity::info, "EVICTS_KEYS", name(i),
                         evicted > 0 ? fmt::format("{} evicted {} keys ({})", name(i), evicted, policy)
                                     : fmt::format("{} evicts keys when maxmemory is reached ({}): fine for a cache, "
                                                   "but data loss for a data store",
                                                   name(i), policy),
                         evicted > 0 ? "to keep more keys: " + memory_hint(i) : "");
        } else if (limit > 0 && used && static_cast<double>(*used) > nearly_full * static_cast<double>(limit)) {
            out_.add(Severity::warning, "MEMORY_NEARLY_FULL", name(i),
                     fmt::format("{} uses {} of its maxmemory {}: when it is full, writes are refused (OOM){}", name(i),
                                 human_bytes(*used), human_bytes(limit), memory_holders(state_.nodes[i])),
                     memory_hint(i));
        }
        const std::optional<int64_t> allowed = memory_limit(i);
        if (!allowed || !resident) return;
        if (static_cast<double>(*resident) > nearly_full * static_cast<double>(*allowed))
            out_.add(Severity::critical, "LIMIT_NEARLY_REACHED", name(i),
                     fmt::format("{} uses {} of its container's memory limit {}: above the limit the kernel kills it",
                                 name(i), human_bytes(*resident), human_bytes(*allowed)),
                     out_.kubectl("top pod", state_.nodes[i].pod));
        else if (*resident > *allowed / 2)
            out_.add(Severity::warning, "FORK_MAY_NOT_FIT", name(i),
                     fmt::format("{} uses {} of its container's memory limit {}: a save or a full resync under write "
                                 "load can double the usage, and then the kernel kills it",
                                 name(i), human_bytes(*resident), human_bytes(*allowed)),
                     out_.kubectl("top pod", state_.nodes[i].pod));
    }

    std::optional<int64_t> memory_limit(size_t i) const {
        const auto pod = around_.pods.find(state_.nodes[i].pod);
        if (pod == around_.pods.end() || !pod->second) return std::nullopt;
        for (const kube::ContainerCondition& container : pod->second->containers)
            if (container.name.find("redis") != std::string::npos || container.name.find("valkey") != std::string::npos)
                return container.memory_limit;
        return pod->second->containers.size() == 1 ? pod->second->containers.front().memory_limit : std::nullopt;
    }

    // A counter since the server's start or CONFIG RESETSTAT. Events before this observation, such as the last switch,
    // may be long past and raise no alarm.
    struct Count {
        int64_t now = 0, before = 0;
        bool grows() const { return now > before; }
        Severity severity() const { return grows() ? Severity::warning : Severity::info; }
        const char* since() const { return grows() ? "since startup, and the count is still rising" : "since startup"; }
    };

    // From 6.2 on.
    Count refused(size_t i, std::string_view word) const {
        const auto in = [&](const redis::InfoFields& info) {
            return redis::statistic_of(info, fmt::format("errorstat_{}", word), "count");
        };
        return {in(state_.nodes[i].info), in(state_.nodes[i].info_before)};
    }

    void about_refusals(size_t i) {
        if (const Count times = refused(i, "READONLY"); times.now > 0 && !is_master(i))
            out_.add(times.severity(), "WRITES_TO_REPLICA", name(i),
                     fmt::format("{} refused {} with READONLY {}: a client {} to a replica", name(i),
                                 counted(times.now, "write"), times.since(), times.grows() ? "writes" : "wrote"),
                     out_.command("uri"));
        for (const auto& [word, why] :
             {std::pair{"OOM", "its memory was full"}, std::pair{"MISCONF", "it could not save"},
              std::pair{"NOREPLICAS", "too few replicas were in sync"}})
            if (const Count times = refused(i, word); times.now > 0 && is_master(i))
                out_.add(times.severity(), "WRITES_REFUSED", name(i),
                         fmt::format("{} refused {} with {} {}: {}", name(i), counted(times.now, "write"), word,
                                     times.since(), why),
                         std::string_view(word) == "OOM" ? memory_hint(i) : "");
    }

    void about_replica(size_t i) {
        const std::optional<size_t> master = state_.index_of(state_.masters.current);
        if (is_master(i) || !master || !state_.nodes[*master].view) return;
        const redis::NodeView &own = *state_.nodes[i].view, &theirs = *state_.nodes[*master].view;
        // A replica with the same history and a working link is only lagging.
        if (own.loading == true || (own.link_up == true && model::same_history(own, theirs))) return;
        if (is_in_full_resync(state_, name(i))) return;  // its data is still being transferred
        const int64_t keys = redis::count_keys(state_.nodes[i].info);
        const int64_t all = redis::count_keys(state_.nodes[*master].info);
        if (keys == 0 && all > 0)
            out_.add(Severity::critical, "REPLICA_EMPTY", name(i),
                     fmt::format("{} has no keys, but {} has {}", name(i), state_.masters.current, all),
                     out_.command("resync-replica", name(i), "--dry-run"));
    }

    void about_lag(size_t i) {
        const NodeState& seen = state_.nodes[i];
        if (is_master(i) || state_.nodes[i].view->link_up != true || seen.lag_seconds.value_or(0) < lag_alarm) return;
        const std::optional<model::Gap> gap = gap_of(state_, name(i));
        out_.add(*seen.lag_seconds < lag_fault ? Severity::warning : Severity::critical, "REPLICA_LAGS", name(i),
                 fmt::format("the last acknowledgement from {} reached the master {} s ago{}: check for CPU "
                             "starvation, a slow disk or network, or more writes than the replica can process",
                             name(i), *seen.lag_seconds,
                             gap ? fmt::format(", and it is {} behind{}", human_bytes(gap->later),
                                               gap->later > gap->earlier ? " and falling further behind" : "")
                                 : ""),
                 out_.command("replication-info"));
    }

    void about_backlog() {
        const std::optional<size_t> master = state_.index_of(state_.masters.current);
        if (!master || !state_.nodes[*master].view || state_.nodes.size() < 2) return;
        const std::optional<int64_t> rate = write_rate(state_.nodes[*master]);
        const std::optional<int64_t> size = state_.nodes[*master].view->backlog_size;
        const int64_t full = count(*master, "sync_full").value_or(0);
        const Count failed{count(*master, "sync_partial_err").value_or(0),
                           redis::count_of(state_.nodes[*master].info_before, "sync_partial_err").value_or(0)};
        // A node that becomes a replica fails its first partial resync with any backlog.
        const bool has_done_harm = failed.now >= std::ssize(state_.nodes);
        std::string remedy = has_done_harm ? replica_buffer_hint(out_, state_.nodes[*master]) : "";
        const char* cause = remedy.empty() ? "backlog" : "output buffer or the backlog";
        if (!remedy.empty()) remedy += "\n";
        remedy += larger_backlog_hint(out_, *state_.nodes[*master].view, rate.value_or(0));
        if (rate && size && *rate > 0 && *size / *rate < least_backlog_seconds)
            out_.add(has_done_harm ? Severity::warning : Severity::info, "BACKLOG_SHORT", name(*master),
                     fmt::format("the backlog of {} ({}) holds {} s of writes at the current rate: a replica that is "
                                 "disconnected for longer needs a full resync",
                                 name(*master), human_bytes(*size), *size / *rate),
                     remedy);
        if (failed.now > 0)
            out_.add(failed.severity(), "FULL_COPIES", name(*master),
                     fmt::format("{} has served {} full resyncs since startup: a partial resync failed {}, because the "
                                 "{} was too small or the replica had a different history",
                                 name(*master), full, counted(failed.now, "time"), cause),
                     has_done_harm ? remedy : "");
    }

    const InstanceState& state_;
    const Surroundings& around_;
    Findings out_;
};

}  // namespace

std::vector<Finding> find_about_condition(const InstanceState& state, const Surroundings& surroundings) {
    return Examination(state, surroundings).run();
}

}  // namespace redisctl::rules
