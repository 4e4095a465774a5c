#include "migrate/watchers.h"

#include "changes/executor/sentinel_conditions.h"
#include "changes/plan/steps.h"
#include "model/addresses.h"
#include "promotion/switch_input.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

namespace redisctl::migrate {

using changes::Monitor;
using changes::SentinelWatches;
using changes::Step;

namespace {

constexpr std::string_view unwatch = "unwatch-";

}  // namespace

bool has_sentinel(const std::vector<Monitor>& watchers, const std::string& name) {
    return std::ranges::find(watchers, name, &Monitor::node) != watchers.end();
}

std::vector<Monitor> watchers_of(const InstanceState& state, const std::string& node) {
    std::vector<Monitor> watchers;
    const model::AddressBook book(state);
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.details || !sentinel.details->master.port) continue;
        const redis::SentinelMaster& master = sentinel.details->master;
        const net::HostPort reported{master.host, static_cast<uint16_t>(*master.port)};
        if (book.find(reported.host, reported.port, sentinel) != state.index_of(node)) continue;
        watchers.push_back(
            {sentinel.name, {}, master.name, reported.host, reported.port, changes::settings_of(master), node});
    }
    return watchers;
}

void add_unwatching(changes::Plan& plan, const std::vector<Monitor>& watchers) {
    for (const Monitor& one : watchers) {
        Step& step = changes::add_step(plan, std::string(unwatch) + one.node,
                                       fmt::format("Make Sentinel {} stop monitoring {}.", one.node, one.master),
                                       one.node, changes::send_to(one.node, {{"SENTINEL", "REMOVE", one.master}}));
        step.already = step.after = {SentinelWatches{one.node, one.master, "", 0}};
        step.undo = {one};
        step.undone = {SentinelWatches{one.node, one.master, one.host, one.port}};
        plan.sentinels.push_back(one.node);
    }
}

void add_watching(changes::Plan& plan, const std::vector<Monitor>& watchers) {
    for (const Monitor& one : watchers) {
        Step& step =
            changes::add_step(plan, "watch-" + one.node,
                              fmt::format("Make Sentinel {} monitor {}.", one.node, one.auth_of), one.node, one);
        step.already = step.after = {SentinelWatches{one.node, one.master, one.host, one.port}};
        step.essential = false;
        plan.sentinels.push_back(one.node);
    }
}

std::vector<Monitor> sentinels_to_reset(const InstanceState& state, const History& history, std::string_view command) {
    std::vector<Monitor> watchers;
    for (const Step* step : history.steps(unwatch, command)) {
        const auto* monitor = step->undo.empty() ? nullptr : std::get_if<Monitor>(&step->undo.front());
        if (monitor == nullptr || has_sentinel(watchers, monitor->node)) continue;
        // A plain host is asked by its name; a pod that is not listed is gone.
        const std::vector<SentinelState>& listed = state.sentinels;
        const bool plain = state.index_of(monitor->auth_of) && node_named(state, monitor->auth_of).pod.empty();
        if (plain || std::ranges::find(listed, monitor->node, &fleet::Node::name) != listed.end())
            watchers.push_back(*monitor);
    }
    return watchers;
}

SentinelGroups sentinel_groups_of(const InstanceState& state, const History& history) {
    const std::vector<Monitor> forgetful = sentinels_to_reset(state, history, start_command);
    SentinelGroups groups;
    for (Monitor& one : watchers_of(state, state.masters.current)) {
        const bool is_new = has_sentinel(forgetful, one.node) ||
                            std::ranges::find(state.sentinels, one.node, &fleet::Node::name)->of_other_system;
        (is_new ? groups.new_ones : groups.old_ones).push_back(std::move(one));
    }
    for (const Monitor& one : forgetful)
        if (!has_sentinel(groups.new_ones, one.node)) groups.new_ones.push_back(one);
    return groups;
}

void leave_out_sentinels(InstanceState& state, const std::function<bool(const fleet::Node&)>& is_left_out) {
    std::set<std::string> ids;
    for (const SentinelState& sentinel : state.sentinels)
        if (is_left_out(sentinel) && sentinel.details && sentinel.details->memory)
            ids.insert(sentinel.details->memory->my_id);
    std::erase_if(state.sentinels, is_left_out);
    // Sentinels of both instances that monitor one master name count each other as peers. Remove the excluded ones.
    for (SentinelState& sentinel : state.sentinels) {
        if (!sentinel.details || !sentinel.details->memory) continue;
        std::vector<redis::Remembered>& others = sentinel.details->memory->sentinels;
        if (std::erase_if(others, [&](const redis::Remembered& one) { return ids.contains(one.id); }) == 0) continue;
        sentinel.details->master.known_sentinels = std::ssize(others);
        sentinel.details->quorum = {};
    }
}

void add_forgetting(changes::Plan& plan, const std::vector<Monitor>& watchers, const std::string& whom,
                    const std::vector<std::string>& addresses) {
    std::optional<changes::Send> reset = forget_replicas(watchers);
    if (!reset) return;
    Step& step = changes::add_step(plan, "forget", fmt::format("Reset the Sentinels to remove {}.", whom), "",
                                   std::move(*reset));
    for (const Monitor& one : watchers) {
        step.after.emplace_back(changes::SentinelForgot{one.node, one.master, addresses});
        step.after.emplace_back(changes::SentinelKnows{one.node, one.master, {}, {}});
        plan.sentinels.push_back(one.node);
    }
    // A reset erases the master's run ID until the next INFO, which is due every 10 s.
    step.timeout_ms = 25'000;
    step.essential = false;
}

std::optional<changes::Send> forget_replicas(const std::vector<Monitor>& watchers) {
    changes::Send send;
    for (const Monitor& one : watchers) send.to.push_back({one.node, {changes::reset_words(one.master)}});
    return send.to.empty() ? std::nullopt : std::optional(std::move(send));
}

}  // namespace redisctl::migrate
