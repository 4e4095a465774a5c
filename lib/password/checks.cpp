#include "base/reasons.h"
#include "failover/checks/pre_checks.h"
#include "failover/checks/pre_checks_parts.h"
#include "password/plan.h"
#include "topology/findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl::password {

namespace {

constexpr std::string_view pods_restarted = "pods-restarted";

void check_answers(const PasswordFacts& state, Checks& out) {
    std::vector<std::string> silent, refusing;
    for (size_t i = 0; i < state.facts.nodes.size(); i++) {
        const Result<redis::NodeView>& view = state.facts.nodes[i].view;
        if (view) continue;
        const bool refuses = view.error().code == ErrorCode::unauthenticated;
        (refuses ? refusing : silent).push_back(state.facts.instance.nodes[i].name);
    }
    for (const topology::SentinelPicture& sentinel : state.facts.picture.sentinels)
        if (!sentinel.view) silent.push_back(sentinel.name);
    Verdicts answers(out, "nodes-answer", {},
                     "all nodes must respond (a skipped node could not log in to the other nodes later)",
                     refusing.empty() ? Hint("ping").text()
                                      : "put the password that these nodes accept in FILE, then run: " +
                                            Hint("password sync", "--to-password-file", "FILE"));
    if (!refusing.empty())
        answers.block(fmt::format("these nodes reject the password: {}", topology::some_of(refusing)));
    else
        answers.good_if(silent.empty(),
                        silent.empty() ? "all" : fmt::format("no response: {}", topology::some_of(silent)));
}

// Blocks on processes that cannot have two passwords, or already have two.
void check_passwords(const PasswordFacts& state, const RotateRequest& request, Checks& out) {
    std::vector<std::string> two;
    const auto check = [&](const ProcessLogins& process, std::string_view since) {
        if (process.count() > 1) two.push_back(process.name);
        if (process.user || process.lacks_user()) return;
        const bool too_old = process.user.error().reason == reasons::unknown_command;
        Verdicts(out, "second-password", process.name, "ACL support for two passwords at once",
                 too_old ? fmt::format("upgrade to {} first, or change the password with downtime: {}", since,
                                       Hint("config set", "requirepass", "--value-file", "FILE"))
                         : std::string())
            .block(too_old ? fmt::format("versions before {} support only one password", since)
                           : process.user.error().message);
    };
    for (size_t i = 0; i < state.nodes.size(); i++)
        if (state.facts.nodes[i].view) check(state.nodes[i], "6.0");
    if (rotates_sentinels(state, request))
        for (const SentinelLogins& sentinel : state.sentinels) check(sentinel, "6.2");
    Verdicts(out, "one-password", {}, "only one password is set before the rotation",
             Hint("password rotate", "--finish",
                  state.nodes.front().ours ? Hint::Words()
                                           : Hint::Words{"--acl-user", state.user, "--new-password-file", "FILE"}))
        .good_if(two.empty(), two.empty() ? "one" : fmt::format("two: {}", topology::some_of(two)));
}

// The user must be on all servers, or else on the Sentinels only.
void check_user(const PasswordFacts& state, Checks& out) {
    std::vector<std::string> lacking, disabled;
    for (const NodeLogins& node : state.nodes) {
        if (node.lacks_user()) lacking.push_back(node.name);
        if (node.user && !node.user->enabled) disabled.push_back(node.name);
    }
    Verdicts user(out, "user", {}, "exists and is enabled", Hint::again("--acl-user", "NAME"));
    if (!disabled.empty())
        return user.block(fmt::format("{} is disabled on {}", state.user, topology::some_of(disabled)));
    if (state.is_on_nodes() && !lacking.empty())
        return user.hint(Hint("password sync", "--copy-user", state.user))
            .block(fmt::format("{} is missing on {}", state.user, topology::some_of(lacking)));
    const bool exists = state.is_on_nodes() || !std::ranges::all_of(state.sentinels, &SentinelLogins::lacks_user);
    user.good_if(exists, exists ? state.user : fmt::format("there is no user {}", state.user));
}

void check_sentinel_logins(const PasswordFacts& state, const RotateRequest& request, Checks& out) {
    const std::set<std::string> users = state.sentinel_users();
    const bool to_nodes = !state.sentinels.empty() && state.is_on_nodes() && users.contains(state.user);
    if (to_nodes && users.size() > 1)
        Verdicts(out, "sentinel-user", {}, "all Sentinels log in to the servers as the same user", Hint("doctor"))
            .block(fmt::format("{}", fmt::join(users, ", ")));
    // It writes auth-pass and sentinel-pass without quotes (redis src/sentinel.c rewriteConfigSentinelOption).
    if (request.needs_quotes && (to_nodes || rotates_sentinels(state, request)))
        Verdicts(out, "password-characters", {},
                 "no spaces or quotes (they prevent a Sentinel from reloading its configuration file)",
                 "choose another password")
            .block("the new password contains a space or a quote");
    if (!request.sentinels && state.is_on_nodes()) return;
    for (const SentinelLogins& sentinel : state.sentinels) {
        const Verdicts check(out, "sentinel-password", sentinel.name,
                             "the Sentinels' password is stored in the same place as the servers' password",
                             "omit --sentinels");
        if (!sentinel.user)
            check.block(sentinel.user.error().message);
        else if (!sentinel.user->enabled)
            check.hint("omit --sentinels, and rotate the Sentinels' own user separately with --acl-user NAME")
                .block(fmt::format("user {} is disabled", state.user));
        else if (sentinel.count() == 0)
            check.block("no password is set");
        else if (state.secret && !sentinel.shared)
            check.block("stored elsewhere");
        else
            check.good_if(true, "set");
    }
}

// The password to keep must be the one that was added last, and the one that replicas and Sentinels log in with.
void check_new_password(const PasswordFacts& state, const FinishRequest& request, Checks& out) {
    std::vector<std::string> older, sending;
    for (const NodeLogins& node : state.nodes) {
        if (node.user && !node.user->is_newest(request.password)) older.push_back(node.name);
        if (node.user && node.logs_in_as_user && node.sends != request.password) sending.push_back(node.name);
    }
    for (const SentinelLogins& sentinel : state.sentinels) {
        if (sentinel.count() < 2 || (state.is_on_nodes() && !sentinel.user->has(request.password))) continue;
        if (!sentinel.user->is_newest(request.password)) older.push_back(sentinel.name);
        if (sentinel.logs_in_as_user && sentinel.sends != request.password) sending.push_back(sentinel.name);
    }
    Verdicts check(out, "new-password", {}, "redisctl must use the new password (the old one will be removed)",
                   state.secret ? fmt::format("Secret {} contains the old password again; run: {}", state.secret->name,
                                              Hint("password rotate"))
                   : request.location.file.empty() ? "pass the new password with --password-file FILE"
                                                   : "pass the new password with --new-password-file FILE");
    if (!older.empty())
        return check.block(fmt::format("the password to keep is not the newest one on: {}", topology::some_of(older)));
    check.hint(Hint("password sync"))
        .good_if(sending.empty(), sending.empty() ? "yes"
                                                  : fmt::format("these nodes log in with a different password: {}",
                                                                topology::some_of(sending)));
}

}  // namespace

std::vector<Check> common_checks(const PasswordFacts& state) {
    Checks out;
    check_answers(state, out);
    check_user(state, out);
    check_other_operations(state.facts, out);
    if (state.facts.kubernetes) check_permissions(state.facts.kubernetes->reviews, out);
    return out;
}

std::vector<Check> rotate_checks(const PasswordFacts& state, const RotateRequest& request) {
    Checks out = common_checks(state);
    check_passwords(state, request, out);
    check_sentinel_logins(state, request, out);
    return out;
}

Result<std::vector<Check>> finish_checks(const PasswordFacts& state, const FinishRequest& request) {
    Checks out = common_checks(state);
    check_new_password(state, request, out);
    std::vector<std::string> clients;
    for (const NodeLogins& node : state.nodes)
        for (const auto& [client, count] : node.clients_before)
            clients.push_back(
                fmt::format("{}{} at {}", client, count > 1 ? fmt::format(" ({} connections)", count) : "", node.name));
    Verdicts(out, "clients", {}, "all clients connected after the rotation",
             "these clients need the new password when they reconnect: " + Hint("clients"))
        .warn_unless(clients.empty(), clients.empty() ? "all"
                                      : state.since.empty()
                                          ? fmt::format("rotation time unknown: {}", topology::some_of(clients))
                                          : fmt::format("before {}: {}", state.since, topology::some_of(clients)));
    if (state.secret) {
        Verdicts(out, std::string(pods_restarted), {}, "all pods that read the Secret have the new password",
                 "restart their workloads; for the Redis pods: " + Hint("restart"))
            .good_if(state.pods_to_restart.empty(),
                     state.pods_to_restart.empty()
                         ? "all"
                         : fmt::format("not restarted since the rotation: {}", fmt::join(state.pods_to_restart, ", ")));
        out.back().overridable = true;
    }
    TRY(apply_overrides(out, request.overrides, {pods_restarted}));
    return out;
}

}  // namespace redisctl::password
