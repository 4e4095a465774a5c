#include "migrate/checks.h"

#include "base/text.h"
#include "checks/check_names.h"
#include "migrate/watchers.h"
#include "model/addresses.h"
#include "model/replication.h"
#include "promotion/checks/pre_checks.h"
#include "promotion/checks/pre_checks_parts.h"
#include "promotion/master_address.h"
#include "promotion/switch_input.h"
#include "promotion/switch_steps.h"
#include "redis/info_fields.h"
#include "redis/rdb_version.h"
#include "rules/condition/lasting_persistence.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <initializer_list>
#include <set>

namespace redisctl::migrate {

namespace {

using changes::Check;
using changes::Verdict;
using failover::Checks;
using failover::Verdicts;

constexpr int64_t copied_in_a_second = 50 << 20;  // measured on loopback; networks are slower

std::string release(const NodeState& node) {
    return fmt::format("{} {}", node.view->server == "valkey" ? "Valkey" : "Redis", node.view->version);
}

void check_target(const StartFacts& start, const NodeState& target, Checks& out) {
    const std::string& name = start.sides.target;
    Verdicts(out, "target-master", name, "the source must be the master of its instance",
             "specify the master with --to-host")
        .good_if(target.view->role == redis::Role::master, std::string(redis::role_name(target.view->role)));
    const int64_t keys = redis::count_keys(target.info);
    const std::string found = keys == 0 ? "no keys" : counted(keys, "key");
    Verdicts empty(out, "target-empty", name, "no keys", "--replace-all deletes the existing keys");
    if (start.replace_all)
        empty.hint("the existing keys will be deleted").warn_unless(keys == 0, found);
    else
        empty.good_if(keys == 0, found);
    failover::check_loading("target-loading", name, target, out);
}

// A replica with fewer databases exits at the first out-of-range SELECT, or writes to the wrong database.
void check_databases(const StartFacts& start, const NodeState& source, const NodeState& target, Checks& out) {
    const auto here = source.number("databases"), there = target.number("databases");
    Verdicts databases(out, "databases", start.sides.target, "at least as many as the source",
                       here ? fmt::format("start the target with: databases {}", *here) : "");
    if (!here)
        databases.hint("a server that refuses CONFIG usually refuses replicas too; restore a backup of it instead: " +
                       Hint("backup rdb"));
    if (!here || !there) return databases.unknown(why_no_setting(here ? target : source, "databases"));
    databases.good_if(*there >= *here, fmt::format("{}; the source has {}", *there, *here));
}

redis::Release release_of(const NodeState& node) {
    return {node.view->server, node.view->version};
}

std::string by_relay(const Sides& sides) {
    return "redisctl can relay the replication traffic: " + sides.line("relay");
}

// Replication runs in both directions during a migration, and a server without TLS has no certificates for it.
void check_encryption(const StartFacts& start, Checks& out) {
    const auto said = [](bool tls) { return tls ? "TLS" : "no TLS"; };
    const std::string both = fmt::format("{}; the source has {}", said(start.target_tls), said(start.source_tls));
    Verdicts tls(out, "tls", start.sides.target, "same as on the source", by_relay(start.sides));
    if (!start.relayed) return tls.good_if(start.source_tls == start.target_tls, both);
    const bool leaves_pods = node_named(start.state, start.sides.source).pod.empty() ||
                             node_named(start.state, start.sides.target).pod.empty();
    tls.hint("traffic between a plain host and the relay is not encrypted: run the relay on that host")
        .warn_unless(!leaves_pods || !(start.source_tls || start.target_tls), both);
}

void check_format(const StartFacts& start, const NodeState& source, const NodeState& target, Checks& out) {
    Verdicts format(out, "format", start.sides.target, "can load the source's data",
                    "choose a target whose version is not older than the source's");
    if (start.untranslated) {
        const std::optional<Error>& why = *start.untranslated;
        if (!why) return format.good_if(true, fmt::format("redisctl converts the RDB for {}", release(target)));
        const std::string obstacle = why->cause.empty() ? why->message : why->cause;
        return format.hint(why->hint.empty() ? by_relay(start.sides) : why->hint)
            .block(fmt::format("{} needs the RDB converted by redisctl, but {}", release(target), obstacle));
    }
    const redis::Release reader = release_of(target);
    redis::Release writer = release_of(source);
    // Valkey 9 writes the previous RDB format for a replica that is not Valkey 9.
    if (writer.server == "valkey" && model::at_least(writer.version, "9.0") == true &&
        !(reader.server == "valkey" && model::at_least(reader.version, "9.0") == true)) {
        writer.version = "8.1";
        for (const auto& [database, keys] : redis::keys_by_database(source.info))
            if (redis::statistic_of(source.info, database, "keys_with_volatile_items") > 0)
                return format.hint("remove their expiry with HPERSIST, or choose Valkey 9")
                    .block(fmt::format("{} has hashes with expiring fields, which can be migrated only to Valkey 9",
                                       database));
    }
    const std::string both = fmt::format("{} from {}", release(target), release(source));
    const auto can = redis::can_load(reader, writer);
    if (can) return format.good_if(can, both);
    format.hint("test the migration with empty servers of these versions first").unknown("for " + both);
    out.back().overridable = true;
}

void check_lacking(const StartFacts& start, Checks& out) {
    const std::string& name = start.sides.target;
    Verdicts modules(out, "modules", name, "same as on the source", "load the missing modules on the target first");
    Verdicts commands(out, "commands", name, "the target supports all write commands used on the source",
                      "the target would drop these writes; check whether clients still use them: " + Hint("stats"));
    if (!start.lacking) {
        // A server exits when it loads the data of a module that it lacks.
        modules.hint("compare MODULE LIST on the source and the target").unknown(start.lacking.error());
        std::ranges::find(out, "modules", &Check::name)->overridable = true;
        commands.warn("unknown: " + model::shown(start.lacking.error()));
        return;
    }
    const Lacking& lacking = *start.lacking;
    const std::string missing = fmt::format("missing: {}", fmt::join(lacking.modules, ", "));
    if (lacking.modules.empty())
        modules.good_if(true, "none missing");
    else if (start.untranslated)
        // Redis 8 bundles modules. The RDB translation aborts before the first value of a module type.
        modules
            .hint(
                "module data outside keys, such as indexes, is skipped; if a key has a module type, `migrate start` "
                "aborts and rolls back")
            .warn(missing);
    else
        modules.block(missing);
    Verdicts(out, "users", name, "same as on the source",
             "clients of the missing users would be unable to log in: add --copy-users")
        .warn_unless(lacking.users.empty(), lacking.users.empty()
                                                ? "none missing"
                                                : fmt::format("missing: {}", fmt::join(lacking.users, ", ")));
    if (!start.refused_rules.empty())
        Verdicts(out, "user-rules", name, "the target accepts the users' ACL rules",
                 "create these users on the new instance manually; --copy-users copies the remaining users")
            .block_if_any(start.refused_rules, "");
    commands.warn_unless(lacking.commands.empty(), lacking.commands.empty()
                                                       ? "all supported"
                                                       : fmt::format("unknown: {}", fmt::join(lacking.commands, ", ")));
}

// A server that never had a replica does not advance its offset, so estimate its writes from all client input.
std::optional<int64_t> written_in_a_second(NodeState source) {
    if (source.view->backlog_active == false && source.earlier && source.later) {
        source.earlier->offset = redis::count_of(source.info_before, "total_net_input_bytes").value_or(0);
        source.later->offset = redis::count_of(source.info, "total_net_input_bytes").value_or(0);
    }
    return model::write_rate(source);
}

// Writes during the full resync accumulate in the source's output buffer. Above its limit the resync restarts
// indefinitely.
void check_buffer(const StartFacts& start, const NodeState& source, Checks& out) {
    Verdicts buffer(out, "output-buffer", start.sides.source, "large enough for the writes during the full resync",
                    "raise client-output-buffer-limit for replicas on the source during the full resync");
    const std::string* limits = source.find_setting("client-output-buffer-limit");
    const auto limit = redis::replica_buffer_limit(limits != nullptr ? *limits : "");
    const auto rate = written_in_a_second(source), used = redis::count_of(source.info, "used_memory");
    if (!limit || !rate || !used) return buffer.warn("unknown");
    const int64_t needed = *rate * (*used / copied_in_a_second + 1);
    buffer.warn_unless(limit->hard == 0 || needed < limit->hard,
                       limit->hard == 0
                           ? "no limit"
                           : fmt::format("{}, about {} needed", failover::bytes(limit->hard), failover::bytes(needed)));
}

// With a loopback address, the target would replicate from itself.
void check_address(const StartFacts& start, Checks& out) {
    const InstanceState& state = start.state;
    const net::HostPort address = failover::address_to_follow(state, start.sides.source).direct;
    const bool on_one_machine = model::is_loopback(state.nodes[*state.index_of(start.sides.target)].address.host);
    Verdicts usable(out, "source-address", start.sides.source, "reachable from the target",
                    "specify the old server by its network address: --host HOST:PORT");
    // Two clusters may give out the same IPs.
    for (const std::string& own : side_of(state, start.sides.target))
        if (node_named(state, own).address == address)
            return usable.hint(by_relay(start.sides))
                .block(fmt::format("{} is also the address of {}", net::to_string(address), own));
    usable.good_if(on_one_machine || !model::is_loopback(address.host), net::to_string(address));
}

void check_login(const StartFacts& start, Checks& out) {
    Verdicts login(out, "login", start.sides.target, fmt::format("can log in to {}", start.sides.source),
                   "the target's masterauth would be overwritten and could not be restored: run CONFIG SET masterauth "
                   "'' on the target, or set masterauth to the target's own password");
    if (start.masterauth_change == MasterauthChange::refused)
        return login.block("masterauth is set to an unknown password");
    login.good_if(true,
                  start.masterauth_change == MasterauthChange::none ? "logged in" : "masterauth is set temporarily");
}

// Reachable Sentinels stop monitoring the target temporarily. Any other would see its master become a replica, and
// promote one of the target's replicas, which detaches that node.
void check_sentinels(const StartFacts& start, const NodeState& target, Checks& out) {
    Verdicts sentinels(out, "target-sentinels", start.sides.target, "all reachable",
                       "specify each of the target's Sentinels with --to-sentinel HOST:PORT, and their login with "
                       "--to-sentinel-user and --to-sentinel-password-file");
    if (!target.connections) return sentinels.unknown(target.connections.error());
    const size_t connected = target.connections->sentinels.size(),
                 known = watchers_of(start.state, start.sides.target).size();
    sentinels.good_if(connected <= known,
                      connected == 0 ? "not monitored by any Sentinel" : fmt::format("{} of {}", known, connected));
}

// In these versions scripts bypass min-replicas-to-write, and there is no FAILOVER command to pause them.
void check_fence(const std::string& source, const NodeState& node, Checks& out) {
    if (!model::writes_pass_fence(node.view->version) || model::at_least(node.view->version, "6.2") == true) return;
    Verdicts(out, "fence", source, "the write block also applies to scripts",
             "stop clients that write with scripts (EVAL) during the switch: such writes can be lost")
        .warn(fmt::format("{} does not block writes from scripts", release(node)));
}

bool has_any_name(const Check& check, std::initializer_list<std::string_view> names) {
    return std::ranges::count(names, check.name) > 0;
}

// The instances may differ on purpose, so these differences are reported but do not block. A target that saves nothing
// is no such difference.
void make_warnings(Checks& checks) {
    namespace names = failover::check_names;
    for (Check& check : checks) {
        const bool is_difference = has_any_name(check, {names::maxmemory_policy, names::features, names::users});
        const bool is_unread_persistence = check.name == names::persistence && check.verdict == Verdict::unknown;
        if ((is_difference && refuses(check)) || is_unread_persistence) check.verdict = Verdict::warn;
    }
}

}  // namespace

bool needs_translation(const InstanceState& state, const Sides& sides) {
    return redis::only_number_differs(release_of(*state.node(sides.target)), release_of(*state.node(sides.source)));
}

std::optional<int64_t> refused_commands(const redis::InfoFields& stats) {
    return redis::count_of(stats, "unexpected_error_replies");
}

std::vector<Check> start_checks(const StartFacts& start) {
    Checks out;
    const InstanceState& state = start.state;
    const NodeState &source = *state.node(start.sides.source), &target = *state.node(start.sides.target);
    Verdicts(out, "source-master", start.sides.source, "the source must be the master of its instance",
             start.sides.from_hosts ? "pass the source's master as --host; to find it: " +
                                          Hint("replication-info", "--host", start.sides.source)
                                    : Hint("heal").text())
        .good_if(source.view->role == redis::Role::master, std::string(redis::role_name(source.view->role)));
    failover::check_loading("source-loading", start.sides.source, source, out);
    failover::check_cluster_mode(state, out);
    failover::check_other_operations(state, out);
    check_target(start, target, out);
    check_databases(start, source, target, out);
    check_format(start, source, target, out);
    check_lacking(start, out);
    check_way_back(state, start.sides, out);
    check_buffer(start, source, out);
    if (!start.relayed) check_address(start, out);
    check_encryption(start, out);
    check_login(start, out);
    check_sentinels(start, target, out);
    check_fence(start.sides.source, source, out);

    Checks pair;
    const failover::SwitchOptions options;
    failover::check_pair({state, options, start.sides.target, source, target}, pair);
    make_warnings(pair);
    for (Check& check : pair) {
        namespace names = failover::check_names;
        // The source remains the master until the switch, which is refused.
        if (check.name == names::persistence && refuses(check)) {
            check.verdict = Verdict::warn;
            check.hint = "before the switch, turn on appendonly or save on the new instance";
        }
        if (has_any_name(check, {names::maxmemory_policy, names::settings}))
            check.hint = fmt::format(
                "the target's settings will apply after the switch{}",
                start.copies_settings ? "" : "; --copy-settings copies the source's settings that affect clients");
        // Versions and logins are checked above. The replica count can be checked only once the target has replicas.
        if (has_any_name(check, {names::maxmemory, names::maxmemory_policy, names::persistence, names::backlog_size,
                                 names::maxclients, names::settings}))
            out.push_back(std::move(check));
    }
    return out;
}

Result<void> override_start_checks(std::vector<Check>& checks, const std::vector<std::string>& overrides) {
    std::vector<std::string_view> names = failover::overridable_checks();
    for (const std::string_view name : {"format", "modules"})
        if (std::ranges::find(checks, name, &Check::name)->verdict != Verdict::block) names.push_back(name);
    return failover::apply_overrides(checks, overrides, names);
}

// A newer master replicates some old commands in a new form (redis src/t_hash.c hincrbyfloatCommand, src/t_stream.c
// streamPropagateGroupID and streamPropagateConsumerCreation).
void check_way_back(const InstanceState& state, const Sides& sides, std::vector<Check>& out) {
    Verdicts way_back(out, "way-back", sides.source, "the old instance can replicate all writes from the new master",
                      "if a client runs a write command that the old instance does not support, that write is not "
                      "replicated and `migrate back` is refused");
    const ProcessState *old = state.inspected(sides.source), *next = state.inspected(sides.target);
    if (old == nullptr || next == nullptr) return way_back.warn("unknown");
    const auto has_hsetex = [](const ProcessState& server) {
        return server.command("hsetex") != nullptr && server.command("hsetex")->exists;
    };
    const redis::NodeView &source = *state.view_of(sides.source), &target = *state.view_of(sides.target);
    const auto crosses = [&](const char* version) {
        return model::at_least(target.version, version) == true && model::at_least(source.version, version) != true;
    };
    std::vector<std::string> names = rules::lacking_commands(*next, *old);
    for (const std::string& name : redis::commands_run(old->info))
        if ((name == "hincrbyfloat" && has_hsetex(*next) && !has_hsetex(*old)) ||
            (name == "xreadgroup" && crosses("6.2")) || ((name == "xreadgroup" || name == "xclaim") && crosses("7.0")))
            if (!is_among(names, name)) names.push_back(name);
    // The statistics do not show whether a SET had an expiry.
    if (failover::drops_expiring_keys(source.version, target.version)) {
        names.emplace_back("SET with an expiry (also SETEX, PSETEX)");
        way_back.hint("the old instance drops such writes without an error, so `migrate back` could lose them");
    }
    way_back.warn_unless(names.empty(), names.empty() ? "yes" : fmt::format("would drop: {}", fmt::join(names, ", ")));
}

Result<std::vector<Check>> switch_checks(const InstanceState& state, const std::string& target,
                                         const failover::SwitchOptions& options, MasterauthChange masterauth_change,
                                         const std::string& way_out, const Hint::Words& target_flags) {
    TRY_ASSIGN(std::vector<Check> checks, failover::pre_checks(state, options, target, failover::Needs::all_nodes));
    // Working replication is better evidence than the version and pod checks. The migration itself set the target's
    // priority to 0.
    std::erase_if(checks, [&](const Check& check) {
        namespace names = failover::check_names;
        return has_any_name(check, {names::version, names::pod, names::target_priority, names::replication_errors,
                                    names::links}) ||
               (check.name == names::reverse_login && masterauth_change != MasterauthChange::refused);
    });
    make_warnings(checks);
    for (Check& check : checks)
        if (check.name == failover::check_names::data && !check.is_ok())
            check.hint = way_out;
        else if (check.name == failover::check_names::users)
            check.hint.clear();
        else if (check.name == failover::check_names::features && check.hint.find("loadmodule") != std::string::npos)
            check.hint = "make sure that no client uses these modules; the commands in use: " + Hint("stats");
    const NodeState *next = state.node(target), *master = state.node(state.masters.current);
    if (next == nullptr || !next->view || master == nullptr || !master->view) return checks;
    for (Check& check : checks)
        if (check.name == failover::check_names::persistence && (refuses(check) || check.overridden))
            check.hint = rules::persist_like_master_hint(state, *master, *next, target_flags);
    const auto refused = refused_commands(next->info);
    Verdicts stream(checks, "refused-commands", target, "none in the replication stream", way_out);
    if (refused.value_or(0) == 0 && failover::drops_expiring_keys(next->view->version, master->view->version))
        stream.hint("any such writes made since the switch are lost; compare the data first: " + Hint("data diff"))
            .warn(fmt::format("{} drops SET commands that have an expiry, and does not count them as errors",
                              release(*next)));
    else if (refused)
        stream.good_if(*refused == 0, std::to_string(*refused));
    else
        stream.hint("compare some keys before you rely on the old instance's data")
            .warn(fmt::format("{} does not count rejected commands", release(*next)));
    check_fence(state.masters.current, *master, checks);
    return checks;
}

}  // namespace redisctl::migrate
