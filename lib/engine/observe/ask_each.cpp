#include "observe/ask_each.h"

#include "session/node_names.h"
#include "session/views.h"

#include <algorithm>

namespace redisctl::observe {

Result<Asked> ask_each(Context& context, const std::vector<std::string>& names,
                       const std::vector<redis::Request>& requests, Sentinels sentinels) {
    TRY_ASSIGN(fleet::Found found, context.find());
    const Result<void> members = add_members(context, found);
    Result<Asked> asked = ask_each(context, std::move(found), names, requests, sentinels);
    // A discovery error may explain why no server was found.
    if (!asked && asked.error().code == ErrorCode::not_found) TRY(members);
    return asked;
}

Result<Asked> ask_each(Context& context, fleet::Found found, const std::vector<std::string>& names,
                       const std::vector<redis::Request>& requests, Sentinels sentinels) {
    Asked asked;
    asked.found = std::move(found);
    TRY_ASSIGN(const NodeNames wanted, NodeNames::among(asked.found, names, context.globals().nodes));
    std::vector<fleet::Call> calls;
    for (const fleet::Instance& instance : asked.found.inventory.instances) {
        const auto add = [&](const std::vector<fleet::Node>& nodes) {
            for (const fleet::Node& node : nodes) {
                if (!wanted.has(node)) continue;
                calls.push_back({&node, requests});
                asked.nodes.push_back({&instance, &node, {}, {}, wanted.label(node)});
            }
        };
        add(instance.nodes);
        if (sentinels == Sentinels::asked) add(instance.sentinels);
    }
    const auto& instances = asked.found.inventory.instances;
    if (calls.empty() && std::ranges::none_of(instances, &fleet::Instance::has_no_pods))
        return fail(ErrorCode::not_found, "no Redis server was selected",
                    "only Sentinels were found or specified, but this command reads from masters and replicas",
                    Hint("status"));
    std::vector<fleet::Outcome> outcomes = ask_with_retry(context, calls);
    for (size_t i = 0; i < outcomes.size(); i++) {
        asked.nodes[i].replies = std::move(outcomes[i].replies);
        asked.nodes[i].took = outcomes[i].took;
    }
    return asked;
}

}  // namespace redisctl::observe
