#include "migrate/logins.h"

#include "changes/plan/steps.h"

#include <fmt/core.h>

namespace redisctl::migrate {

using changes::LogInAs;

MasterauthChange masterauth_change_for(const NodeState& replica, const std::optional<Result<void>>& admitted,
                                       const std::optional<redis::Login>& own) {
    if (!admitted || *admitted) return MasterauthChange::none;
    if (!replica.settings) return MasterauthChange::refused;
    const Secret& now = replica.link_password;
    if (now.empty()) return MasterauthChange::to_empty;
    return own && own->password == now ? MasterauthChange::to_own : MasterauthChange::refused;
}

void add_masterauth_change(changes::Plan& plan, MasterauthChange masterauth_change, const std::string& replica,
                           const std::string& master) {
    if (masterauth_change == MasterauthChange::none) return;
    changes::add_step(plan, "lend-login",
                      fmt::format("Set the masterauth of {} so that it can log in to {}.", replica, master), replica,
                      LogInAs{replica, master})
        .undo = {LogInAs{replica, masterauth_change == MasterauthChange::to_own ? replica : ""}};
}

namespace {

changes::SendPassword to_each(const std::vector<std::string>& nodes, const std::string& rule,
                              const std::string& source) {
    changes::SendPassword send{{}, {.node = source}};
    for (const std::string& node : nodes)
        send.to.push_back({node, {{"ACL", "SETUSER", "default", rule + std::string(changes::SendPassword::blank)}}});
    return send;
}

}  // namespace

void add_second_password(changes::Plan& plan, const std::vector<std::string>& nodes, const std::string& source) {
    changes::Step& step = changes::add_step(
        plan, "second-password",
        fmt::format("Also accept the password of {}, because its Sentinels cannot log in with any other password.",
                    source),
        "", to_each(nodes, ">", source));
    step.undo = {to_each(nodes, "<", source)};
    for (const std::string& node : nodes) {
        step.after.emplace_back(changes::LogsIn{node, {.node = source}});
        step.undone.emplace_back(changes::LogsIn{node, {.node = source}, false});
    }
}

void add_one_password(changes::Plan& plan, const std::vector<std::string>& nodes, const std::string& source) {
    changes::Step& step =
        changes::add_step(plan, "one-password", fmt::format("Stop accepting the password of {}.", source), "",
                          to_each(nodes, "<", source));
    for (const std::string& node : nodes) step.already.emplace_back(changes::LogsIn{node, {.node = source}, false});
    step.essential = false;
}

void add_followers_login(changes::Plan& plan, const std::vector<std::string>& replicas, const std::string& master,
                         const std::string& before) {
    for (const std::string& replica : replicas)
        changes::add_step(plan, "lend-login-" + replica,
                          fmt::format("Set the masterauth of {} so that it can log in to {}.", replica, master),
                          replica, LogInAs{replica, master})
            .undo = {LogInAs{replica, before}};
}

std::optional<LogInAs> restoring_login(const NodeState& replica, const std::string& name,
                                       const std::optional<redis::Login>& own,
                                       const std::optional<redis::Login>& others) {
    const Secret none;
    const Secret &its = own ? own->password : none, &theirs = others ? others->password : none;
    if (!replica.settings || its == theirs || !(replica.link_password == theirs)) return std::nullopt;
    return LogInAs{name, own ? name : ""};
}

}  // namespace redisctl::migrate
