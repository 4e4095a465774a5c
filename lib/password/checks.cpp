#include "base/reasons.h"
#include "failover/pre_checks.h"
#include "failover/pre_checks_parts.h"
#include "password/plan.h"
#include "topology/findings.h"

#include <fmt/format.h>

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
    Verdicts answers(out, "nodes-answer", {}, "all: one that is left out cannot log in to the others later",
                     refusing.empty() ? Hint("ping").text()
                                      : "with the password that it accepts in FILE: " +
                                            Hint("password sync", "--to-password-file", "FILE"));
    if (!refusing.empty())
        answers.block(fmt::format("these refuse the password: {}", topology::some_of(refusing)));
    else
        answers.good_if(silent.empty(), silent.empty() ? "all" : fmt::format("silent: {}", topology::some_of(silent)));
}

// Blocks on nodes that cannot have two passwords, or already have two.
void check_passwords(const PasswordFacts& state, Checks& out) {
    std::vector<std::string> two;
    const auto check_node = [&](const std::string& name, const Result<size_t>& count, std::string_view since) {
        if (!count) {
            const bool too_old = count.error().reason == reasons::unknown_command;
            Verdicts(out, "second-password", name, "ACL: two passwords at a time",
                     too_old ? fmt::format("upgrade to {} first; or change it with an outage: {}", since,
                                           Hint("config set", "requirepass", "--value-file", "FILE"))
                             : std::string())
                .block(too_old ? fmt::format("a server before {} has one", since) : count.error().message);
        } else if (*count > 1) {
            two.push_back(name);
        }
    };
    for (size_t i = 0; i < state.nodes.size(); i++)
        if (state.facts.nodes[i].view) check_node(state.facts.instance.nodes[i].name, state.nodes[i].count, "6.0");
    for (size_t i = 0; i < state.sentinels.size(); i++)
        if (state.sentinels[i].shared)
            check_node(state.facts.picture.sentinels[i].name, state.sentinels[i].count, "6.2");
    Verdicts(out, "one-password", {}, "one before the change", Hint("password rotate", "--finish"))
        .good_if(two.empty(), two.empty() ? "one" : fmt::format("two: {}", topology::some_of(two)));
}

// Only the default user's password is changed; another user's could not be restored.
void check_user(const PasswordFacts& state, Checks& out) {
    std::string other;
    for (const NodeFacts& node : state.facts.nodes)
        if (!node.user.empty() && node.user != "default") other = node.user;
    Verdicts(out, "user", {}, "default: it is that user's password which is changed", "leave out --user")
        .good_if(other.empty(), other.empty() ? "default" : other);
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
    check_passwords(state, out);
    if (request.sentinels)
        for (size_t i = 0; i < state.sentinels.size(); i++) {
            const SentinelPasswords& sentinel = state.sentinels[i];
            Verdicts(out, "sentinel-password", state.facts.picture.sentinels[i].name, "one, kept where the servers' is",
                     "leave out --sentinels")
                .good_if(sentinel.count.value_or(0) > 0 && (!state.secret || sentinel.shared),
                         !sentinel.count        ? sentinel.count.error().message
                         : *sentinel.count == 0 ? "it needs none"
                                                : "kept elsewhere");
        }
    return out;
}

Result<std::vector<Check>> finish_checks(const PasswordFacts& state, const std::vector<std::string>& overrides) {
    Checks out = common_checks(state);
    std::vector<std::string> others, clients;
    for (size_t i = 0; i < state.nodes.size(); i++) {
        const std::string& name = state.facts.instance.nodes[i].name;
        if (!state.nodes[i].master_auth_is_own) others.push_back(name);
        for (const std::string& client : state.nodes[i].clients_before)
            clients.push_back(fmt::format("{} at {}", client, name));
    }
    Verdicts(out, "new-password", {}, "redisctl logs in with the new one: the other is removed",
             state.secret
                 ? fmt::format("Secret {} has the old password again: {}", state.secret->name, Hint("password rotate"))
                 : "--password-file FILE, with the new password")
        .good_if(others.empty(),
                 others.empty() ? "yes" : fmt::format("masterauth is another one: {}", topology::some_of(others)));
    Verdicts(out, "clients", {}, "connected since the new password came",
             "they need the new password at their next connect: " + Hint("clients"))
        .warn_unless(clients.empty(), clients.empty() ? "all"
                                      : state.since.empty()
                                          ? fmt::format("not known since when: {}", topology::some_of(clients))
                                          : fmt::format("before {}: {}", state.since, topology::some_of(clients)));
    if (state.secret) {
        Verdicts(out, std::string(pods_restarted), {}, "their probes log in with the new password", Hint("restart"))
            .good_if(state.pods_to_restart.empty(),
                     state.pods_to_restart.empty()
                         ? "all"
                         : fmt::format("not since the change: {}", topology::some_of(state.pods_to_restart)));
        out.back().overridable = true;
    }
    TRY(apply_overrides(out, overrides, {pods_restarted}));
    return out;
}

}  // namespace redisctl::password
