#include "observe/details.h"

#include "model/join.h"
#include "observe/acl_users.h"
#include "observe/node_requests.h"
#include "redis/statistics.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace redisctl::observe {

namespace {

Result<void> ask_for_permissions(Context& context, InstanceState& state) {
    std::vector<fleet::Call> calls;
    std::vector<NodeState*> asked;
    for (NodeState& node : state.nodes) {
        std::vector<redis::Request> requests = permission_questions(node);
        if (requests.empty()) continue;
        calls.push_back({&node, std::move(requests)});
        asked.push_back(&node);
    }
    TRY_ASSIGN(const auto outcomes, context.fleet().exec_unless_interrupted(calls, Deadline::after(round_timeout)));
    for (size_t i = 0; i < outcomes.size(); i++)
        if (outcomes[i].replies) read_permissions(*outcomes[i].replies, *asked[i]);
    return {};
}

// CLIENT LIST has about 250 bytes for each client, which take 1 ms at 2 Mbit/s.
Millis client_list_transfer_time(const InstanceState& state) {
    constexpr int64_t most_clients = 100'000;
    int64_t clients = 0;
    for (const NodeState& node : state.nodes)
        if (node.view)
            clients += std::min(redis::info_count(*node.view, "connected_clients").value_or(0), most_clients);
    return Millis(clients);
}

}  // namespace

Result<void> read_details(Context& context, InstanceState& state, SilentNodes silent) {
    // First, because it can take long, and the offsets of the next round trip must be recent.
    TRY_ASSIGN(const AclLists acl_lists, read_long_acl_lists(context.fleet(), state));
    const std::vector<redis::Request> requests = detail_requests();
    const auto acl_index =
        static_cast<size_t>(std::ranges::find(requests, redis::Request{"ACL", "LIST"}) - requests.begin());

    std::vector<fleet::Call> calls;
    std::vector<NodeState*> asked;
    for (NodeState& node : state.nodes) {
        node.first_view = node.view;
        const auto acl_list = acl_lists.find(node.name);
        if (acl_list != acl_lists.end() && !acl_list->second) update_view(node, fail(acl_list->second.error()));
        if (!node.view && silent == SilentNodes::skipped) continue;
        // A node that has just timed out would only delay an emergency failover.
        if (!node.view && node.view.error().code == ErrorCode::timeout) continue;
        calls.push_back({&node, requests});
        if (acl_list != acl_lists.end()) calls.back().requests[acl_index] = {"ACL", "WHOAMI"};  // keeps the place
        asked.push_back(&node);
    }
    const Deadline deadline = Deadline::after(round_timeout + client_list_transfer_time(state));
    TRY_ASSIGN(auto outcomes, context.fleet().exec_unless_interrupted(calls, deadline));
    for (size_t i = 0; i < outcomes.size(); i++) {
        const auto parse = [&](std::vector<redis::Value>& replies) {
            if (acl_lists.contains(asked[i]->name)) replies.at(acl_index) = *acl_lists.at(asked[i]->name);
            return read_node_details(replies, context.connection_name(), *asked[i]);
        };
        if (const Result<void> read = outcomes[i].replies.and_then(parse); !read)
            update_view(*asked[i], fail(read.error()));
    }
    model::rejoin(state);
    return ask_for_permissions(context, state);
}

}  // namespace redisctl::observe
