#include "migrate/temporary_settings.h"

#include "changes/plan/steps.h"
#include "migrate/led_systems.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace redisctl::migrate {

using namespace changes;

namespace {

// Switch plans also use the id of over_tls_step.
constexpr const char *over_tls_step = "replicate-over-tls", *in_clear_step = "replicate-in-clear", *bar_step = "bar";
constexpr const char* priority_setting = "replica-priority";

Send setting_all(const std::vector<Condition>& settings) {
    Send send;
    for (const Condition& condition : settings) {
        const auto& one = std::get<SettingIs>(condition);
        send.to.push_back({one.node, {config_set(one.name, one.value)}});
    }
    return send;
}

void add_temporary_setting(Plan& plan, const InstanceState& state, const char* id, std::string why,
                           const std::vector<std::string>& nodes, const char* name, const std::string& value) {
    std::vector<Condition> temporary, own;
    for (const std::string& node : nodes)
        if (const std::string* now = state.node(node)->find_setting(name); now != nullptr && *now != value) {
            temporary.emplace_back(SettingIs{node, name, value});
            own.emplace_back(SettingIs{node, name, *now});
        }
    if (temporary.empty()) return;
    Step& step = add_step(plan, id, std::move(why), nodes.size() == 1 ? nodes.front() : "", setting_all(temporary));
    step.already = step.after = std::move(temporary);
    step.undo = {setting_all(own)};
    step.undone = std::move(own);
}

}  // namespace

void add_replication_tls(Plan& plan, const InstanceState& state, const std::string& node, bool tls) {
    add_temporary_setting(
        plan, state, tls ? over_tls_step : in_clear_step,
        tls ? fmt::format("Enable TLS replication on {}.", node) : fmt::format("Disable TLS replication on {}.", node),
        {node}, replicate_over_tls, tls ? "yes" : "no");
}

void add_barring(Plan& plan, const InstanceState& state, const std::string& node) {
    if (is_led(state, node)) return;  // the operator sets the priority
    add_temporary_setting(plan, state, bar_step,
                          fmt::format("Prevent Sentinels from promoting {} or its replicas.", node),
                          side_of(state, node), priority_setting, "0");
}

void add_own_settings(Plan& plan, const InstanceState& state, const History& history, const std::string& node) {
    const std::vector<std::string> side = side_of(state, node);
    std::map<std::pair<std::string, std::string>, std::string> own;  // by node and setting
    // Only a migration sets priority 0 on a whole instance. If its journal is on another machine, restore the Redis
    // default.
    const auto barred = [&](const std::string& one) { return state.node(one)->number(priority_setting) == 0; };
    if (!is_led(state, node) && std::ranges::all_of(side, barred))
        for (const std::string& one : side) own[{one, priority_setting}] = "100";
    for (const char* id : {over_tls_step, in_clear_step, bar_step})
        for (const Step* step : history.steps(id))
            for (const Condition& condition : step->undone)
                if (const auto* was = std::get_if<SettingIs>(&condition); was && is_among(side, was->node))
                    own[{was->node, was->name}] = was->value;

    std::vector<Condition> back;
    for (const auto& [place, value] : own)
        if (const std::string* now = state.node(place.first)->find_setting(place.second);
            now != nullptr && *now != value)
            back.emplace_back(SettingIs{place.first, place.second, value});
    if (back.empty()) return;
    Step& step =
        add_step(plan, "own-settings-" + node,
                 fmt::format("Restore the original settings of {} and its replicas.", node), "", setting_all(back));
    step.already = step.after = std::move(back);
    step.essential = false;
}

}  // namespace redisctl::migrate
