#include "promotion/await_sentinels.h"

#include "checks/check_names.h"
#include "observe/sentinels.h"
#include "redis/node_view.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl {

namespace {

constexpr Millis look_every{250}, sentinel_look{2'000};

Result<void> sentinel_looks_again(Context& context, InstanceState& state) {
    std::vector<fleet::Call> calls;
    calls.reserve(state.nodes.size());
    for (const NodeState& node : state.nodes) calls.push_back({&node, redis::node_view_requests()});
    std::vector<fleet::Outcome> outcomes = context.fleet().exec(calls, Deadline::after(sentinel_look));
    for (size_t i = 0; i < outcomes.size(); i++) {
        const auto& replies = outcomes[i].replies;
        if (!replies && replies.error().code == ErrorCode::interrupted) return fail(replies.error());
        state.nodes[i].view = replies ? redis::parse_node_view(*replies) : fail(replies.error());
    }
    return observe::read_sentinels(context.fleet(), state, Deadline::after(sentinel_look));
}

std::string made_master(const InstanceState& state) {
    for (const std::string& name : state.names())
        if (const auto* view = state.view_of(name); view && view->role == redis::Role::master)
            if (failover::settled_on(state, name)) return name;
    return {};
}

}  // namespace

Result<Waited> await_sentinels(Context& context, InstanceState& state, const failover::Awaited& awaited) {
    const TimePoint began = SteadyClock::now();
    TimePoint end = began + awaited.at_most;
    const auto report = [&](const failover::Awaited& what) {
        context.messages().note(
            fmt::format("{} {}; waiting up to {} s for the Sentinels to replace it ({})", state.masters.current,
                        state.masters.lost_role ? "was restarted and is no longer the master" : "is down",
                        what.at_most.count() / 1000, what.what));
    };
    report(awaited);
    bool begun = false;
    for (;;) {
        TRY(context.loop().pause(Deadline::after(look_every)));
        TRY(sentinel_looks_again(context, state));
        const Millis took = std::chrono::duration_cast<Millis>(SteadyClock::now() - began);
        if (std::string master = made_master(state); !master.empty()) return Waited{std::move(master), took};
        const failover::Outlook seen = failover::outlook(state);
        const bool at_it = std::ranges::any_of(state.sentinels, [](const auto& each) {
            return each.details && redis::is_failing_over(each.details->master);
        });
        if (at_it && !begun && seen.awaited) {
            begun = true;
            end = SteadyClock::now() + seen.awaited->at_most;
            report(*seen.awaited);
        }
        // Until the other Sentinels learn of a promotion, they report neither a failover nor the same master.
        const bool promoted = std::ranges::any_of(state.nodes, [](const auto& node) { return node.is_master(); });
        if ((!seen.awaited && !promoted) || SteadyClock::now() >= end) return Waited{{}, took};
    }
}

bool Settling::is_only_obstacle(const std::vector<changes::Check>& checks, bool were_reset) {
    bool refused = false;
    for (const changes::Check& check : checks) {
        if (!changes::refuses(check)) continue;
        const bool by_reset = were_reset && (check.name == failover::check_names::sentinel_quorum ||
                                             check.name == failover::check_names::sentinel_peers);
        if (!by_reset && check.name != failover::check_names::sentinel_candidate &&
            check.name != failover::check_names::sentinel_calm)
            return false;
        refused = true;
    }
    return refused;
}

std::string Settling::note() {
    return fmt::format("the Sentinels have not converged yet; retrying for up to {} s", limit.count() / 1000);
}

Result<bool> Settling::look_again(Context& context, const std::vector<changes::Check>& checks, bool were_reset) {
    if (!is_only_obstacle(checks, were_reset)) return false;
    if (!until_) {
        until_ = Deadline::after(limit);
        context.messages().note(note());
    }
    if (until_->passed()) return false;
    TRY(context.loop().pause(Deadline::after(look_every)));
    return true;
}

}  // namespace redisctl
