#include "guard/attach.h"

#include "base/time.h"
#include "changes/executor/clients/clients.h"
#include "changes/executor/data_safeguard.h"
#include "changes/executor/live_instance_client.h"
#include "failover/attach_task.h"
#include "redis/node_view.h"
#include "runner/data_replacement.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::guard {

namespace {

constexpr Millis request_timeout{2'000};
constexpr const char* write_pause_ms = "2000";  // covers the last check of a second master

const fleet::Node* find_node(const InstanceState& state, const std::string& name) {
    const auto found = std::ranges::find(state.nodes, name, &fleet::Node::name);
    return found == state.nodes.end() ? nullptr : &*found;
}

}  // namespace

std::map<std::string, Result<OwnWrites>> ask_own_writes(fleet::Fleet& fleet, const InstanceState& state,
                                                        const std::vector<std::string>& nodes, bool pause) {
    std::vector<fleet::Call> calls;
    for (const std::string& name : nodes) {
        std::vector<redis::Request> requests = own_writes_requests();
        // Redis before 6.2 rejects the pause; the check then runs without it.
        if (pause) requests.insert(requests.begin(), {"CLIENT", "PAUSE", write_pause_ms, "WRITE"});
        calls.push_back({find_node(state, name), std::move(requests)});
    }
    std::map<std::string, Result<OwnWrites>> writes;
    if (calls.empty()) return writes;
    std::vector<fleet::Outcome> outcomes = fleet.exec(calls, Deadline::after(request_timeout));
    for (size_t i = 0; i < nodes.size(); i++) {
        Result<std::vector<redis::Value>>& replies = outcomes[i].replies;
        if (replies && pause) replies->erase(replies->begin());
        calls[i].requests = {called_commands_request(replies ? *replies : std::vector<redis::Value>())};
    }
    std::vector<fleet::Outcome> described = fleet.exec(calls, Deadline::after(request_timeout));
    for (size_t i = 0; i < nodes.size(); i++) {
        Result<std::vector<redis::Value>>& replies = outcomes[i].replies;
        if (replies && described[i].replies) replies->push_back(std::move(described[i].replies->front()));
        writes.emplace(nodes[i], replies ? read_own_writes(*replies) : fail(replies.error()));
    }
    return writes;
}

Result<changes::LinkState> attach(Context& context, const InstanceState& state, const Guard& guard,
                                  const Judgement::Attach& target) {
    // The save needs no write pause: the check below fails if the process has ever accepted a write.
    if (target.was_master && !target.was_compared)
        TRY(changes::save_returned_master(context, state, target.node, guard.master()));
    fleet::Fleet& fleet = context.fleet();
    const fleet::Node* node = find_node(state, target.node);
    std::vector<changes::Words> with;
    if (target.was_master) {
        const auto writes = ask_own_writes(fleet, state, {target.node}, true);
        const Result<OwnWrites>& last = writes.at(target.node);
        if (!last || last->wrote) {
            const std::vector<fleet::Call> unpause{{node, {{"CLIENT", "UNPAUSE"}}}};
            (void)fleet.exec(unpause, Deadline::after(request_timeout));
            TRY(last);
            return fail(ErrorCode::conflict, fmt::format("{} has just accepted a write", target.node), {},
                        Hint("heal"));
        }
        with.push_back({"CLIENT", "UNPAUSE"});
    }
    const std::vector<fleet::Call> calls{{node, redis::node_view_requests()},
                                         {find_node(state, guard.master()), redis::node_view_requests()}};
    const std::vector<fleet::Outcome> views = fleet.exec(calls, Deadline::after(request_timeout));
    TRY_ASSIGN(const redis::NodeView view, views[0].replies.and_then(redis::parse_node_view));
    TRY_ASSIGN(const redis::NodeView master, views[1].replies.and_then(redis::parse_node_view));
    if (view.run_id != target.run_id || master.role != redis::Role::master)
        return fail(ErrorCode::conflict,
                    fmt::format("{} or {} changed state in the meantime", target.node, guard.master()));
    const bool is_disconnected_replica = !target.was_master && view.link_up != true;
    const changes::DataExpectation expected{.source_restarted = master.run_id != guard.master_run_id(),
                                            .needs_common_history = target.lost_master_role,
                                            .demotion_is_planned = target.was_master,
                                            .source_may_be_behind = is_disconnected_replica && !target.was_compared};
    if (std::string cause = changes::data_at_risk(target.node, view, guard.master(), master, expected); !cause.empty())
        return fail(Error{ErrorCode::conflict, fmt::format("{} was not attached to {}", target.node, guard.master()),
                          std::move(cause), Hint("heal"), changes::data_at_risk_reason});
    TRY_ASSIGN(const changes::LinkState link, attach_to_master(context, state, target.node, guard.master(), with));
    if (target.was_master) {
        // Most clients do not reconnect after READONLY.
        changes::LiveInstanceClient client(context.loop(), fleet, state, context.client());
        (void)changes::close_connections(client, target.node, &redis::ConnectedClient::is_application);
    }
    return link;
}

}  // namespace redisctl::guard
