// What would go wrong in a failover, and what will go wrong soon.
#include "base/text.h"
#include "model/candidacy.h"
#include "model/sentinel_group.h"
#include "rules/comparison.h"
#include "rules/condition/findings.h"
#include "rules/fixes.h"
#include "rules/links/links.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ctime>
#include <iterator>
#include <map>

namespace redisctl::rules {

namespace {

int64_t capacity_of(std::string_view setting, const std::string& value) {
    if (setting == "databases" || setting == "proto-max-bulk-len" || setting == "client-query-buffer-limit" ||
        setting == "maxclients")
        return parse_int(value).value_or(0);
    if (setting != "client-output-buffer-limit") return 0;
    const redis::BufferLimit limit = redis::replica_buffer_limit(value).value_or(redis::BufferLimit());
    return std::min(limit.hard > 0 ? limit.hard : INT64_MAX, limit.soft > 0 ? limit.soft : INT64_MAX);
}

// The recommended value never disables persistence or lowers a limit on clients and replicas. Otherwise it is the
// master's, because the clients run on it, or else the most common one.
std::string preferred_value(std::string_view setting, const std::map<std::string, std::vector<std::string>>& values,
                            const std::string& master) {
    const auto rank = [&](const auto& entry) {
        const int64_t capacity = capacity_of(setting, entry.first);
        return std::tuple(enables_persistence(setting, entry.first), capacity, std::ranges::count(entry.second, master),
                          entry.second.size());
    };
    return std::ranges::max_element(values, {}, rank)->first;
}

bool is_never_promoted(const NodeState& node) {
    return node.is_replica() && node.view->priority == 0;
}

std::string alignment_hint(const Findings& out, const InstanceState& state, const std::string& odd_node,
                           const std::string& setting, const std::string& value) {
    if (setting == "databases") return set_in_file(state, odd_node, {"databases " + value});
    std::string hint = out.command("config set", setting, value);
    const NodeState *master = state.node(state.masters.current), &odd = *state.node(odd_node);
    // Once save is set, a snapshot that fails makes the master refuse writes.
    if (setting == "save" && master != nullptr && master->setting("save") == "")
        hint = fmt::format("{} && {}", out.command("bgsave", "--node", master->name, "--until-done"), hint);
    if (!enables_persistence(setting, value) || has_lasting_config(state, odd)) return hint;
    return fmt::format("{}\n{}", hint, keep_directives_hint(state, odd, {setting + " " + value}));
}

void about_different_settings(Findings& out, const InstanceState& state) {
    std::vector<const char*> names = noticed_settings();
    names.insert(names.end(), {"maxmemory-policy", "appendonly", "save", "maxclients"});
    // The settings of a master that refuses writes may be the cause.
    const redis::NodeView* master = state.view_of(state.masters.current);
    const std::string model_node = master != nullptr && master->refuses_writes.empty() ? state.masters.current : "";
    for (const std::string setting : names) {
        std::map<std::string, std::vector<std::string>> values;
        for (const NodeState& node : state.nodes)
            if (const ProcessState* found = state.inspected(node.name);
                found != nullptr && found->find_setting(setting) && !is_never_promoted(node))
                values[*found->find_setting(setting)].push_back(node.name);
        if (values.size() < 2) continue;
        const std::string preferred = preferred_value(setting, values, model_node);
        const std::string& odd_node =
            (values.begin()->first == preferred ? values.rbegin()->second : values.begin()->second).front();
        std::vector<std::string> words;
        words.reserve(values.size());
        for (const auto& [value, nodes] : values)
            words.push_back(fmt::format("\"{}\" on {}", printable(value), some_of(nodes)));
        out.add(Severity::warning, "SETTINGS_DIFFER", "",
                fmt::format("{} differs between the nodes, so a failover can change the value in effect: {}", setting,
                            fmt::join(words, ", ")),
                alignment_hint(out, state, odd_node, setting, preferred));
    }
}

// The dead master is no replica of the new one.
void about_required_replicas(Findings& out, const InstanceState& state, const std::string& master,
                             const std::string& candidate) {
    const ProcessState *own = state.inspected(candidate), *theirs = state.inspected(master);
    if (own == nullptr || theirs == nullptr || own->number("min-replicas-max-lag") == 0) return;
    const int64_t required = own->number("min-replicas-to-write").value_or(0), left = std::ssize(state.nodes) - 2;
    const int64_t on_master = theirs->number("min-replicas-to-write").value_or(0);
    if (required <= left) return;
    out.add(
        Severity::warning, "CANDIDATE_DIFFERS", candidate,
        fmt::format("after a failover, {} would refuse writes: its min-replicas-to-write is {}, but it would have {}",
                    candidate, required, counted(left, "replica")),
        on_master <= left ? out.command("config set", "min-replicas-to-write", on_master, "--node", candidate).text()
        : left > 0        ? "add a replica; or, if fewer copies of each write are acceptable: " +
                         out.command("config set", "min-replicas-to-write", left)
                   : "add a replica, or accept that after a failover writes are refused until the old master is back");
}

void about_certificate(Findings& out, const fleet::Node& node, const ProcessState& found) {
    if (!found.certificate) return;
    constexpr int64_t hour = 3600, two_weeks = hour * 24 * 14;
    // Short-lived certificates are usually renewed after two thirds of their lifetime.
    const int64_t notice =
        std::clamp((found.certificate->not_after - found.certificate->not_before) / 5, hour, two_weeks);
    const int64_t left = found.certificate->not_after - std::time(nullptr);
    if (left >= notice) return;
    out.add(left < 0 ? Severity::critical : Severity::warning, "CERTIFICATE_EXPIRES", node.name,
            fmt::format("the certificate that {} has loaded (tls-cert-file) {} {}: {} new connections fail", node.name,
                        left < 0 ? "expired at" : "expires at", rfc3339(found.certificate->not_after),
                        left < 0 ? "since then," : "in " + rough_time(1000 * left)),
            reload_certificate(out, node, found));
}

// Only a replica's next connection would show whether the others accept this certificate.
void about_client_certificate(Findings& out, const InstanceState& state, const fleet::Node& node,
                              const ProcessState& found) {
    const std::string setting = "tls-client-cert-file";
    if (found.setting(setting).value_or("").empty() || usual_value(state, setting) != "") return;
    out.add(Severity::warning, "SETTINGS_DIFFER", node.name,
            fmt::format("unlike the other nodes, {} has a {}, and redisctl cannot check that certificate remotely",
                        node.name, setting),
            "if it is invalid, or not signed by a CA that the other nodes trust: " + set_on(out, node, setting, ""));
}

void about_connections(Findings& out, const InstanceState& state, const fleet::Node& node, const ProcessState& found) {
    const std::optional<int64_t> limit =
        found.number("maxclients") ? found.number("maxclients") : found.counter("maxclients");
    const auto is_own = [](const auto& client) { return client.name.starts_with("redisctl:"); };
    int64_t used = found.counter("connected_clients").value_or(0) + found.counter("connected_slaves").value_or(0);
    if (found.clients) used -= std::ranges::count_if(*found.clients, is_own);
    if (!limit || 10 * used < 9 * *limit) return;
    const std::string larger = std::to_string(2 * *limit);
    out.add(Severity::warning, "MAXCLIENTS_NEARLY_REACHED", node.name,
            fmt::format("{} has {} clients, and maxclients is {}: at the limit it refuses replicas, Sentinels and "
                        "redisctl too",
                        node.name, used, *limit),
            node.kind == fleet::NodeKind::sentinel
                ? set_in_file(state, node.name, {"maxclients " + larger})
                : set_on(out, node, "maxclients", larger) +
                      "\nto find a client that leaks connections: " + out.command("clients", "--node", node.name));
}

// Statistics do not show the order of calls, so only a file that was never written counts.
void about_config_file(Findings& out, const InstanceState& state, const fleet::Node& node, const ProcessState& found) {
    const std::string path = printable(redis::text_of(found.info, "config_file"));
    const int64_t failed = redis::statistic_of(found.info, "cmdstat_config|rewrite", "failed_calls");
    if (path.empty() || failed == 0 || !state.config_stays()) return;
    const bool never = failed == redis::statistic_of(found.info, "cmdstat_config|rewrite", "calls");
    out.add(never ? Severity::warning : Severity::info, "CONFIG_NOT_SAVED", node.name,
            fmt::format("CONFIG REWRITE has failed {} on {}: a role change from a failover is lost on restart unless "
                        "it is saved in the configuration file",
                        counted(failed, "time"), node.name),
            fmt::format("make {} writable on {} (including its directory), then run: {}", path, node.name,
                        out.command("cli", "--node", node.name, "--", "CONFIG", "REWRITE")));
}

// The user's patterns of the kind that was denied.
std::vector<std::string> patterns_of(const redis::AclUser& user, const redis::AclDenial& denial) {
    std::vector<std::string> patterns;
    for (const redis::AclSelector& one : user.selectors)
        std::ranges::copy(denial.reason == "key" ? one.keys : one.channels, std::back_inserter(patterns));
    return patterns;
}

bool would_allow(const redis::AclUser& user, const redis::AclUser* refusing, const redis::AclDenial& denial,
                 const ProcessState& node) {
    if (!user.enabled || refusing == nullptr) return user.enabled;
    if (denial.reason == "auth") return !refusing->enabled || user.password_hashes != refusing->password_hashes;
    if (denial.reason != "command") return patterns_of(user, denial) != patterns_of(*refusing, denial);
    const model::CommandEntry* command = node.command(denial.object);
    return user.lacks(denial.object, command != nullptr ? command->categories : std::vector<std::string>()).empty();
}

// Returns the users that must not be copied from the master: a link's fault names them, or the master refuses them.
std::set<std::string> about_users_refused_by(Findings& out, const InstanceState& state,
                                             const std::vector<FaultyLink>& faulty, const std::string& master) {
    std::set<std::string> users;
    constexpr std::string_view prefix = "user ";
    for (const auto& [link, fault] : faulty)
        if (fault.setting.starts_with(prefix)) users.insert(fault.setting.substr(prefix.size()));
    const ProcessState* own = state.inspected(master);
    if (own == nullptr || !own->users) return users;
    for (const redis::AclDenial& denial : own->denials) {
        if (denial.of_redisctl || denial.age_seconds > 60 || users.contains(denial.user)) continue;
        const redis::AclUser* here = own->user(denial.user);
        const auto other = std::ranges::find_if(state.nodes, [&](const fleet::Node& node) {
            const ProcessState* found = state.inspected(node.name);
            const redis::AclUser* there = found != nullptr ? found->user(denial.user) : nullptr;
            return there != nullptr && (here == nullptr || *here != *there) &&
                   would_allow(*there, here, denial, *found);
        });
        if (other == state.nodes.end()) continue;
        users.insert(denial.user);
        const redis::AclUser& there = *state.inspected(other->name)->user(denial.user);
        const std::string refused =
            denial.reason == "auth" ? "logins"
            : denial.reason == "command"
                ? "+" + denial.object
                : fmt::format("a {} of {}", denial.reason, fmt::join(patterns_of(there, denial), " "));
        out.add(Severity::warning, "CANDIDATE_DIFFERS", master,
                printable(fmt::format(
                    "{} has just refused {} for the ACL user {} (ACL LOG); this user is defined differently on {}",
                    master, refused, denial.user, other->name)),
                "if the user's definition on the master is wrong: " + copy_user(out, denial.user, other->name));
    }
    return users;
}

// Clients log in to any of the Sentinels. A user that breaks a link is left to that finding, because the majority
// may be the broken side.
void about_users_of_sentinels(Findings& out, const InstanceState& state, const std::vector<FaultyLink>& faulty) {
    std::map<std::string, std::vector<std::string>> holders;  // by user
    std::vector<std::string> sentinels;
    for (const SentinelState& node : state.sentinels)
        if (const ProcessState* found = state.inspected(node.name); found != nullptr && found->users) {
            sentinels.push_back(node.name);
            for (const auto& [name, user] : *found->users) holders[name].push_back(node.name);
        }
    for (const auto& [link, fault] : faulty)
        if (link.to.sentinel != nullptr && fault.layer == Layer::permissions && fault.setting.starts_with("user "))
            holders.erase(fault.setting.substr(fault.setting.find(' ') + 1));
    for (const auto& [name, nodes] : holders) {
        const auto user_on = [&, &user = name](const std::string& node) { return state.inspected(node)->user(user); };
        const auto differing = [&](const std::string& like) {
            std::vector<std::string> others = sentinels;
            std::erase_if(others, [&](const std::string& node) {
                return user_on(node) != nullptr && *user_on(node) == *user_on(like);
            });
            return others;
        };
        const std::string& like =
            *std::ranges::min_element(nodes, {}, [&](const std::string& node) { return differing(node).size(); });
        const std::vector<std::string> others = differing(like);
        const auto version_of = [&](const std::string& node) {
            return redis::server_facts(state.inspected(node)->info).version;
        };
        // Versions spell the same rules differently.
        if (others.empty() || (user_on(others.front()) != nullptr && version_of(others.front()) != version_of(like)))
            continue;
        out.add(
            Severity::warning, "SENTINEL_DRIFT", others.front(),
            printable(fmt::format("the ACL user {} on {} differs from the same user on {}, which has these rules: {}",
                                  name, some_of(others), like, user_on(like)->rules)),
            copy_user(out, name, like));
    }
}

// A resync alone does not help while the cause of different data remains. That cause's fix ends with the resync.
std::string fix_with_cause(const Difference& data, const std::vector<Difference>& all) {
    const auto is_cause = [&](const Difference& other) { return other.fix.ends_with("\n" + data.fix); };
    const auto cause = std::ranges::find_if(all, is_cause);
    return cause == all.end() ? data.fix : cause->fix;
}

}  // namespace

std::vector<Finding> find_about_candidates(const InstanceState& state, const std::vector<FaultyLink>& faulty) {
    Findings out(state);
    const NodeState* master = state.only_master();
    if (master == nullptr) return {};
    const std::set<std::string> refused_users = about_users_refused_by(out, state, faulty, master->name);
    for (const NodeState& node : state.nodes) {
        if (!node.is_replica()) continue;
        const bool is_candidate = node.view->priority != 0;
        const std::vector<Difference> differences = compare_with_master(state, master->name, node.name);
        for (const Difference& difference : differences) {
            const bool is_data =
                difference.kind == Difference::Kind::data || difference.kind == Difference::Kind::replication_errors;
            if (refused_users.contains(difference.user)) continue;
            const bool matters = is_candidate || difference.kind != Difference::Kind::users;
            out.add(matters && difference.harm == Difference::Harm::certain ? Severity::critical : Severity::warning,
                    is_data ? "REPLICA_DATA_DIFFERS" : "CANDIDATE_DIFFERS", node.name,
                    fmt::format("{} differs from {}: {}", node.name, master->name, difference.what),
                    is_data ? fix_with_cause(difference, differences) : difference.fix);
        }
        if (is_candidate) about_required_replicas(out, state, master->name, node.name);
    }
    if (const NodeState* barred = model::barred_by_priority(state); barred && state.sentinels.empty())
        out.add(Severity::warning, "CANDIDATE_DIFFERS", barred->name,
                "no replica can take over when the master fails: all have replica-priority 0",
                out.command("config set", "replica-priority", 100, "--node", barred->name));
    return out.take();
}

void find_early_warnings(Findings& out, const InstanceState& state) {
    about_different_settings(out, state);
    about_users_of_sentinels(out, state, faulty_links(state));
    for (const ProcessState* node : state.processes())
        if (const ProcessState* found = state.inspected(node->name)) {
            about_certificate(out, *node, *found);
            about_client_certificate(out, state, *node, *found);
            about_connections(out, state, *node, *found);
            about_config_file(out, state, *node, *found);
        }
}

}  // namespace redisctl::rules
