#include "observe/details.h"

#include "observe/node_requests.h"

#include <utility>
#include <vector>

namespace redisctl::observe {

namespace {

Result<void> ask_for_permissions(Context& context, failover::Facts& facts) {
    std::vector<fleet::Call> calls;
    std::vector<failover::NodeFacts*> asked;
    for (size_t i = 0; i < facts.nodes.size(); i++) {
        std::vector<redis::Request> requests = permission_questions(facts.nodes[i]);
        if (requests.empty()) continue;
        calls.push_back({&facts.instance.nodes[i], std::move(requests)});
        asked.push_back(&facts.nodes[i]);
    }
    TRY_ASSIGN(const auto outcomes, context.fleet().exec_unless_interrupted(calls, Deadline::after(round_timeout)));
    for (size_t i = 0; i < outcomes.size(); i++)
        if (outcomes[i].replies) read_permissions(*outcomes[i].replies, *asked[i]);
    return {};
}

}  // namespace

Result<void> read_details(Context& context, failover::Facts& facts, SilentNodes silent) {
    std::vector<fleet::Call> calls;
    std::vector<failover::NodeFacts*> asked;
    for (size_t i = 0; i < facts.nodes.size(); i++) {
        if (!facts.nodes[i].view && silent == SilentNodes::skipped) continue;
        // A node that has just timed out would only delay an emergency failover.
        if (!facts.nodes[i].view && facts.nodes[i].view.error().code == ErrorCode::timeout) continue;
        calls.push_back({&facts.instance.nodes[i], detail_requests()});
        asked.push_back(&facts.nodes[i]);
    }
    TRY_ASSIGN(const auto outcomes, context.fleet().exec_unless_interrupted(calls, Deadline::after(round_timeout)));
    const auto parse = [&](const auto& replies) { return read_node_facts(replies, context.connection_name()); };
    for (size_t i = 0; i < outcomes.size(); i++) {
        Result<failover::NodeFacts> node = outcomes[i].replies.and_then(parse);
        if (!node) {
            asked[i]->view = fail(node.error());
            continue;
        }
        *asked[i] = std::move(*node);
        if (Result<health::Inspection> inspection = read_inspection(*outcomes[i].replies))
            facts.inspections.emplace(calls[i].node->name, std::move(*inspection));
    }
    return ask_for_permissions(context, facts);
}

}  // namespace redisctl::observe
