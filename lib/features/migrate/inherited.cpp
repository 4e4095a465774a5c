#include "migrate/inherited.h"

#include "base/text.h"
#include "changes/plan/steps.h"
#include "model/replication.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <set>
#include <utility>

namespace redisctl::migrate {

using namespace changes;

namespace {

std::vector<const char*> copied_settings() {
    std::vector<const char*> names{"notify-keyspace-events", "maxmemory-policy", "timeout", "lua-time-limit"};
    names.insert(names.end(), compact_encoding_limits.begin(), compact_encoding_limits.end());
    return names;
}

}  // namespace

void add_users(Plan& plan, const InstanceState& state, const Sides& sides, const std::vector<std::string>& users,
               const std::vector<std::string>& dropped_rules) {
    if (users.empty()) return;
    CopyUsers copy{sides.source, users, side_of(state, sides.target), {}, dropped_rules};
    // Before 6.2 every user has all channels; from 7.0 on a new one has none (acl-pubsub-default in redis.conf).
    const auto has_channel_rules = [&](const std::string& node) {
        return model::at_least(state.view_of(node)->version, "6.2") == true;
    };
    if (!has_channel_rules(sides.source) && has_channel_rules(sides.target)) copy.more_rules = {"allchannels"};
    Words remove{"ACL", "DELUSER"};
    remove.insert(remove.end(), users.begin(), users.end());
    Send undo;
    for (const std::string& node : copy.to) undo.to.push_back({node, {remove}});
    add_step(plan, "copy-users",
             "Copy the missing ACL users to the new instance, with their passwords and permissions.", "",
             std::move(copy))
        .undo = {std::move(undo)};
    if (!dropped_rules.empty())
        plan.notes.push_back(
            printable(fmt::format("these rules do not apply to the new instance and are omitted: {}",
                                  fmt::join(std::set(dropped_rules.begin(), dropped_rules.end()), " "))));
    plan.notes.emplace_back(node_named(state, sides.target).pod.empty()
                                ? "a server with an aclfile keeps the users only after ACL SAVE"
                                : "the users are lost when a pod is recreated: also add them to the chart's values");
}

void add_client_settings(Plan& plan, const InstanceState& state, const Sides& sides) {
    Send send, undo;
    for (const std::string& node : side_of(state, sides.target))
        for (const char* name : copied_settings()) {
            const std::string *wanted = state.node(sides.source)->find_setting(name),
                              *own = state.node(node)->find_setting(name);
            if (wanted == nullptr || own == nullptr || *wanted == *own) continue;
            send.to.push_back({node, {config_set(name, *wanted)}});
            undo.to.push_back({node, {config_set(name, *own)}});
        }
    if (send.to.empty()) return;
    add_step(plan, "copy-settings",
             "Copy the settings of the old instance that clients notice, and its encoding limits.", "", std::move(send))
        .undo = {std::move(undo)};
    if (!node_named(state, sides.target).pod.empty())
        plan.notes.emplace_back("the settings are lost when a pod is recreated: also add them to the chart's values");
}

void add_disinheriting(Plan& plan, const History& history) {
    for (const std::string what : {"users", "settings"})
        if (const std::vector<const Step*> copied = history.steps("copy-" + what);
            !copied.empty() && !copied.front()->undo.empty())
            add_step(plan, "uncopy-" + what,
                     what == "users" ? "Delete the copied users." : "Revert the copied settings.", "",
                     copied.front()->undo.front())
                .essential = false;
}

InstanceState with_client_settings(InstanceState state, const Sides& sides) {
    auto& settings = state.nodes[*state.index_of(sides.target)].settings;
    for (const char* name : copied_settings())
        if (const std::string* wanted = state.node(sides.source)->find_setting(name); wanted != nullptr && settings)
            (*settings)[name] = *wanted;
    return state;
}

}  // namespace redisctl::migrate
