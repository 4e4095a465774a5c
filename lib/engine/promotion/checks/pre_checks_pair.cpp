#include "checks/check_names.h"
#include "model/persistence.h"
#include "model/replication.h"
#include "model/replication_login.h"
#include "promotion/checks/pre_checks_parts.h"
#include "promotion/switch_steps.h"
#include "rules/broken_replicas.h"
#include "rules/comparison.h"
#include "rules/condition/lasting_persistence.h"
#include "rules/fixes.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

namespace redisctl::failover {

namespace {

using redis::count_of;

constexpr int64_t backlog_seconds = 10;
constexpr int64_t default_maxclients = 10'000;
constexpr int64_t spare_clients = 32;  // exporters, replicas and we ourselves

// Valkey and Redis versions are not comparable, but Valkey also reports the Redis version that it is compatible with.
std::string comparable(const NodeState& node, bool same_server) {
    return same_server ? node.view->version : redis::text_of(node.info, "redis_version");
}

// The old master replicates from the new one afterwards, and an older version may not understand a newer stream or
// snapshot. A switch to a newer version is the normal upgrade path.
void check_version(const Pair& pair, Checks& out) {
    Verdicts version(out, check_names::version, pair.target_name, "the master's; a newer one only warns",
                     Hint("version"));
    if (!pair.master.view || !pair.target.view) return version.unknown("the master or the target does not respond");
    const bool same_server = pair.master.view->server == pair.target.view->server;
    const std::string master = comparable(pair.master, same_server), target = comparable(pair.target, same_server);
    const std::string both = fmt::format("{} {} after {} {}", pair.target.view->server, pair.target.view->version,
                                         pair.master.view->server, pair.master.view->version);
    const auto up = model::at_least(target, master), down = model::at_least(master, target);
    if (!up || !down) return version.unknown("a server does not report its version");
    if (drops_expiring_keys(pair.master.view->version, pair.target.view->version))
        version.hint("upgrade the old master immediately: as a replica it will drop every SET with an expiry")
            .warn(both);
    else if (*up && !*down)
        version.hint("upgrade the old master soon: it may be unable to read data from a newer master").warn(both);
    else
        version.good_if(up, *up ? pair.target.view->version : both);
}

void check_logins(const Pair& pair, Checks& out) {
    const auto report = [&](const char* name, const std::string& node, const std::string& who,
                            const std::optional<Result<void>>& tried, const std::string& hint) {
        Verdicts login(out, name, node, fmt::format("{} can log in", who), Hint("ping"));
        if (!tried)
            login.unknown("not tried");
        else if (*tried)
            login.good_if(true, "logged in");
        else if (tried->error().code == ErrorCode::unauthenticated || tried->error().code == ErrorCode::forbidden)
            login.hint(hint).block(shown(tried->error()));
        else
            login.unknown(tried->error());
    };
    const bool gets_login = model::needs_instance_login(pair.state, pair.master_name(), pair.target_name);
    report(check_names::reverse_login, pair.target_name, pair.master_name(),
           gets_login ? std::optional(Result<void>()) : pair.target.admits_master,
           rules::login_repair(pair.master, pair.master_name()));
    report("rollback-login", pair.master_name(), pair.target_name, pair.target.admitted_by_master,
           rules::login_repair(pair.target, pair.target_name));
}

// "save 3600 1 → (empty)" for each setting that differs; nullopt if either side is unknown.
std::optional<std::vector<std::string>> differences(const Pair& pair, const std::vector<const char*>& names) {
    std::vector<std::string> result;
    for (const char* name : names) {
        const std::string *master = pair.master.find_setting(name), *target = pair.target.find_setting(name);
        if (master == nullptr || target == nullptr) return std::nullopt;
        const auto text = [](const std::string& value) { return value.empty() ? std::string("(empty)") : value; };
        if (*master != *target) result.push_back(fmt::format("{} {} → {}", name, text(*master), text(*target)));
    }
    return result;
}

std::string why_not_compared(const Pair& pair) {
    if (!pair.master.view || !pair.master.settings) return why_no_setting(pair.master, {});
    if (!pair.target.view || !pair.target.settings) return why_no_setting(pair.target, {});
    return "the master or the target has no such setting";
}

// As the server counts it against maxmemory.
std::optional<int64_t> evictable_memory(const NodeState& node) {
    const auto used = count_of(node.info, "used_memory");
    if (!used) return std::nullopt;
    return *used - count_of(node.info, "mem_not_counted_for_evict").value_or(0);
}

void check_memory(const Pair& pair, Checks& out) {
    const auto limit = pair.target.number("maxmemory"), own = pair.master.number("maxmemory");
    Verdicts memory(out, check_names::maxmemory, pair.target_name, "large enough for the master's data",
                    Hint("config set", "maxmemory", own.value_or(0), "--node", pair.target_name));
    const auto used = evictable_memory(pair.master);
    if (!limit) return memory.unknown(why_no_setting(pair.target, "maxmemory"));
    if (*limit == 0) return memory.good_if(true, "no limit");
    if (!used) return memory.unknown("the master does not report used_memory");
    const std::string value = fmt::format("limit {}, the master uses {}", bytes(*limit), bytes(*used));
    // A full cache hovers around its limit.
    const bool is_as_large = own > 0 && *limit >= *own;
    if (is_as_large) return memory.good_if(true, value);
    if (*limit < *used) return memory.block(value);
    memory.warn_unless(!own, value);
}

void check_eviction(const Pair& pair, Checks& out) {
    const std::string* wanted = pair.master.find_setting("maxmemory-policy");
    const std::string* actual = pair.target.find_setting("maxmemory-policy");
    Verdicts policy(out, check_names::maxmemory_policy, pair.target_name, "same as on the master");
    if (wanted == nullptr || actual == nullptr) return policy.unknown(why_not_compared(pair));
    if (*wanted == *actual) return policy.good_if(true, "no difference");
    policy.hint(Hint("config set", "maxmemory-policy", *wanted, "--node", pair.target_name));
    // The part before the hyphen says which keys may go. Near the limit, another set loses keys or refuses writes.
    const auto evicted_keys = [](const std::string& name) { return name.substr(0, name.find('-')); };
    const int64_t limit = pair.target.number("maxmemory").value_or(0);
    const bool is_nearly_full = limit > 0 && evictable_memory(pair.master).value_or(limit) >= limit / 10 * 9;
    const std::string value = fmt::format("maxmemory-policy {} → {}", *wanted, *actual);
    if (is_nearly_full && evicted_keys(*wanted) != evicted_keys(*actual)) return policy.block(value);
    policy.warn(value);
}

void check_persistence(const Pair& pair, Checks& out) {
    // After one restart of such a master, the old one would resync from it and overwrite its own files.
    if (model::persists(pair.master) == true && model::persists(pair.target) == false) {
        const Verdicts persists(out, check_names::persistence, pair.target_name,
                                "an AOF or save points, as on the master",
                                rules::persist_like_master_hint(pair.state, pair.master, pair.target));
        const std::string risk =
            fmt::format("{} saves nothing to disk, so its restart would erase the data", pair.target_name);
        // A master that cannot save, and therefore refuses all writes, is an emergency.
        const bool is_outage = pair.master.view && pair.master.view->refuses_writes.contains("MISCONF");
        return is_outage ? persists.warn(risk) : persists.block(risk);
    }
    Verdicts same(out, check_names::persistence, pair.target_name, "same as on the master",
                  "to keep writes as durable as they are now, set `appendonly` and `save` on the target");
    const auto found = differences(pair, {"appendonly", "save"});
    if (!found) return same.unknown(why_not_compared(pair));
    same.warn_unless(found->empty(), join_or(*found, "no difference", "; "));
}

void check_tls(const Pair& pair, Checks& out) {
    Verdicts tls(out, check_names::tls_replication, pair.target_name, "same as on the master",
                 "if the settings differ, the old master cannot replicate from the new master: " +
                     Hint("config set", "tls-replication", "yes"));
    if (!pair.master.view || !pair.master.settings || !pair.target.view || !pair.target.settings)
        return tls.unknown(why_not_compared(pair));
    const std::string master = tls_replication(pair.master), target = tls_replication(pair.target);
    if (lacks_tls_to_follow(pair.master, pair.target))
        return tls.good_if(true, "yes (the master will also be set to yes)");
    tls.good_if(master == target, master == target ? target : fmt::format("{}, but the master has {}", target, master));
}

void check_capacity(const Pair& pair, Checks& out) {
    Verdicts backlog(
        out, check_names::backlog_size, pair.target_name, fmt::format("{}s of writes", backlog_seconds),
        "increase repl-backlog-size on the target: after a longer disconnection, a replica needs a full resync");
    const auto rate = write_rate(pair.master);
    const auto size = pair.target.view ? pair.target.view->backlog_size : std::nullopt;
    if (!rate || !size)
        backlog.warn_unknown(!rate ? "the write rate could not be measured" : "the server does not report the size");
    else  // Causes full resyncs but loses no write: no reason to keep a failing master.
        backlog.warn_unless(*size >= *rate * backlog_seconds,
                            fmt::format("{}, writes {}/s", bytes(*size), bytes(*rate)));

    Verdicts clients(out, check_names::maxclients, pair.target_name, "enough for the master's clients",
                     Hint("config set", "maxclients", pair.master.number("maxclients").value_or(default_maxclients),
                          "--node", pair.target_name));
    const auto most = pair.target.number("maxclients"), now = count_of(pair.master.info, "connected_clients");
    if (!most)
        clients.unknown(why_no_setting(pair.target, "maxclients"));
    else if (!now)
        clients.unknown("the master does not report connected_clients");
    else
        clients.good_if(*most >= std::min(*now + spare_clients, pair.master.number("maxclients").value_or(INT64_MAX)),
                        fmt::format("{}; the master has {} clients", *most, *now));

    // The old master takes the target's place in the list.
    Verdicts replicas(out, "min-replicas", pair.target_name, "at most the number of remaining replicas",
                      "run CONFIG SET min-replicas-to-write on the target: otherwise it refuses every write. If this "
                      "value was left by an interrupted run: " +
                          Hint("heal"));
    const auto wanted = pair.target.number("min-replicas-to-write");
    if (!wanted) return replicas.unknown(why_no_setting(pair.target, "min-replicas-to-write"));
    if (!pair.master.view) return replicas.unknown(pair.master.view.error());
    const auto stays_behind = [&](const NodeState& node) {
        if (node.name == pair.target_name || why_cannot_follow(node).empty()) return false;
        const redis::AttachedReplica* entry = line_of(pair.state, node.name);
        return entry != nullptr && entry->state == "online" && rules::is_attached_to_master(pair.state, node);
    };
    const auto online = std::ranges::count(pair.master.view->replicas, "online", &redis::AttachedReplica::state);
    const auto attached = online - std::ranges::count_if(pair.state.nodes, stays_behind);
    replicas.good_if(*wanted <= attached, fmt::format("{} required, {} remaining", *wanted, attached));
}

void check_settings(const Pair& pair, Checks& out) {
    Verdicts same(out, check_names::settings, pair.target_name, "same as on the master",
                  "after the failover, the target's settings will apply to clients; to change them, run CONFIG SET on "
                  "the target");
    std::vector<const char*> names = rules::noticed_settings();
    std::erase_if(names,
                  [&](const char* name) { return !pair.master.find_setting(name) || !pair.target.find_setting(name); });
    const auto found = names.empty() ? std::nullopt : differences(pair, names);
    // This check is informational, so unknown settings do not block the switch.
    if (!found) return same.warn_unknown(why_not_compared(pair));
    same.warn_unless(found->empty(), join_or(*found, "no difference", "; "));
}

}  // namespace

void check_pair(const Pair& pair, Checks& out) {
    check_version(pair, out);
    check_logins(pair, out);
    check_tls(pair, out);
    check_memory(pair, out);
    check_eviction(pair, out);
    check_persistence(pair, out);
    check_capacity(pair, out);
    check_settings(pair, out);
}

}  // namespace redisctl::failover
