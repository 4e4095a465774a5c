#include "base/reasons.h"
#include "base/text.h"
#include "failover/pre_checks.h"
#include "failover/pre_checks_parts.h"
#include "password/plan.h"
#include "redis/reply_error.h"
#include "topology/findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace redisctl::password {

namespace {

constexpr std::string_view old_clients = "pods-restarted";

void check_answers(const PasswordFacts& known, Checks& out) {
    std::vector<std::string> silent, refusing;
    for (size_t i = 0; i < known.facts.nodes.size(); i++) {
        const Result<redis::NodeView>& view = known.facts.nodes[i].view;
        if (view) continue;
        const bool refuses = view.error().code == ErrorCode::unauthenticated;
        (refuses ? refusing : silent).push_back(known.facts.instance.nodes[i].name);
    }
    for (const topology::SentinelPicture& sentinel : known.facts.picture.sentinels)
        if (!sentinel.view) silent.push_back(sentinel.name);
    Verdicts answers(out, "nodes-answer", {}, "all: one that is left out cannot log in to the others later",
                     refusing.empty() ? "redisctl ping"
                                      : "redisctl password sync --to-password-file FILE: the password that it accepts");
    if (!refusing.empty())
        answers.block(fmt::format("these refuse the password: {}", topology::some_of(refusing)));
    else
        answers.good_if(silent.empty(), silent.empty() ? "all" : fmt::format("silent: {}", topology::some_of(silent)));
}

// Who cannot have two passwords, and who has two already.
void check_passwords(const PasswordFacts& known, Checks& out) {
    std::vector<std::string> two;
    const auto look = [&](const std::string& name, const Result<size_t>& count, std::string_view since) {
        if (!count) {
            const bool too_old = count.error().reason == reasons::unknown_command;
            Verdicts(out, "second-password", name, "ACL: two passwords at a time",
                     too_old ? fmt::format("upgrade to {} first; or change it with an outage: redisctl config set "
                                           "requirepass --value-file FILE",
                                           since)
                             : std::string())
                .block(too_old ? fmt::format("a server before {} has one", since) : count.error().message);
        } else if (*count > 1) {
            two.push_back(name);
        }
    };
    for (size_t i = 0; i < known.nodes.size(); i++)
        if (known.facts.nodes[i].view) look(known.facts.instance.nodes[i].name, known.nodes[i].count, "6.0");
    for (size_t i = 0; i < known.sentinels.size(); i++)
        if (known.sentinels[i].shared) look(known.facts.picture.sentinels[i].name, known.sentinels[i].count, "6.2");
    Verdicts(out, "one-password", {}, "one before the change", "redisctl password rotate --finish")
        .good_if(two.empty(), two.empty() ? "one" : fmt::format("two: {}", topology::some_of(two)));
}

// The password of another user is not ours to change, and could not be given back.
void check_user(const PasswordFacts& known, Checks& out) {
    std::string other;
    for (const NodeFacts& node : known.facts.nodes)
        if (!node.user.empty() && node.user != "default") other = node.user;
    Verdicts(out, "user", {}, "default: it is that user's password which is changed", "leave out --user")
        .good_if(other.empty(), other.empty() ? "default" : other);
}

Checks of_all(const PasswordFacts& known) {
    Checks out;
    check_answers(known, out);
    check_user(known, out);
    check_other_operations(known.facts, out);
    if (known.facts.kubernetes) check_permissions(known.facts.kubernetes->reviews, out);
    return out;
}

}  // namespace

Result<std::vector<Check>> rotate_checks(const PasswordFacts& known, const PasswordWish& wish) {
    Checks out = of_all(known);
    check_passwords(known, out);
    if (wish.sentinels)
        for (size_t i = 0; i < known.sentinels.size(); i++) {
            const SentinelPasswords& sentinel = known.sentinels[i];
            Verdicts(out, "sentinel-password", known.facts.picture.sentinels[i].name, "one, kept where the servers' is",
                     "leave out --sentinels")
                .good_if(sentinel.count.value_or(0) > 0 && (!known.secret || sentinel.shared),
                         !sentinel.count        ? sentinel.count.error().message
                         : *sentinel.count == 0 ? "it needs none"
                                                : "kept elsewhere");
        }
    return out;
}

Result<std::vector<Check>> finish_checks(const PasswordFacts& known, const PasswordWish& wish) {
    Checks out = of_all(known);
    std::vector<std::string> others, clients;
    for (size_t i = 0; i < known.nodes.size(); i++) {
        const std::string& name = known.facts.instance.nodes[i].name;
        if (!known.nodes[i].master_auth_is_own) others.push_back(name);
        for (const std::string& client : known.nodes[i].clients_before)
            clients.push_back(fmt::format("{} at {}", client, name));
    }
    Verdicts(out, "new-password", {}, "redisctl logs in with the new one: the other is removed",
             known.secret
                 ? fmt::format("Secret {} has the old password again: redisctl password rotate", known.secret->name)
                 : "--password-file FILE, with the new password")
        .good_if(others.empty(),
                 others.empty() ? "yes" : fmt::format("masterauth is another one: {}", topology::some_of(others)));
    Verdicts(out, "clients", {}, "connected since the new password came",
             "they need the new password at their next connect: redisctl clients")
        .warn_unless(clients.empty(), clients.empty() ? "all"
                                      : known.since.empty()
                                          ? fmt::format("not known since when: {}", topology::some_of(clients))
                                          : fmt::format("before {}: {}", known.since, topology::some_of(clients)));
    if (known.secret) {
        Verdicts(out, std::string(old_clients), {}, "their probes log in with the new password", "redisctl restart")
            .good_if(known.pods_to_restart.empty(),
                     known.pods_to_restart.empty()
                         ? "all"
                         : fmt::format("not since the change: {}", topology::some_of(known.pods_to_restart)));
        out.back().overridable = true;
    }
    TRY(apply_overrides(out, wish.overrides, {old_clients}));
    return out;
}

Result<std::vector<Check>> sync_checks(const PasswordFacts& known) {
    return of_all(known);
}

}  // namespace redisctl::password
