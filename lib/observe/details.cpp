#include "observe/details.h"

#include "model/join.h"
#include "observe/node_requests.h"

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

}  // namespace

Result<void> read_details(Context& context, InstanceState& state, SilentNodes silent) {
    std::vector<fleet::Call> calls;
    std::vector<NodeState*> asked;
    for (NodeState& node : state.nodes) {
        node.first_view = node.view;
        if (!node.view && silent == SilentNodes::skipped) continue;
        // A node that has just timed out would only delay an emergency failover.
        if (!node.view && node.view.error().code == ErrorCode::timeout) continue;
        calls.push_back({&node, detail_requests()});
        asked.push_back(&node);
    }
    TRY_ASSIGN(const auto outcomes, context.fleet().exec_unless_interrupted(calls, Deadline::after(round_timeout)));
    for (size_t i = 0; i < outcomes.size(); i++) {
        const auto parse = [&](const auto& replies) {
            return read_node_details(replies, context.connection_name(), *asked[i]);
        };
        if (const Result<void> read = outcomes[i].replies.and_then(parse); !read)
            update_view(*asked[i], fail(read.error()));
    }
    model::rejoin(state);
    return ask_for_permissions(context, state);
}

}  // namespace redisctl::observe
