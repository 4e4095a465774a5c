#include "observe/announced_positions.h"

#include "kube/objects.h"
#include "model/data_position.h"
#include "model/hardening.h"
#include "redis/client_list.h"

#include <utility>

namespace redisctl::observe {

void ask_for_announced_positions(Context& context, const std::vector<fleet::Instance>& instances,
                                 std::vector<Views>& views) {
    std::vector<fleet::Call> calls;
    std::vector<std::pair<Views*, size_t>> asked;
    for (size_t i = 0; i < instances.size(); i++)
        for (size_t n = 0; n < instances[i].nodes.size(); n++) {
            if (!views[i].nodes[n] || !model::has_only_loaded_aof(*views[i].nodes[n])) continue;
            const fleet::Node& node = instances[i].nodes[n];
            const kube::Pod* pod = kube::pod_named(instances[i].pods, node.pod);
            if (pod == nullptr || !model::start_hook_of(*pod)) continue;
            calls.push_back({&node, {{"CLIENT", "LIST", "TYPE", "normal"}}});
            asked.emplace_back(&views[i], n);
        }
    if (calls.empty()) return;
    const std::vector<fleet::Outcome> outcomes = context.ask(calls);
    for (size_t k = 0; k < outcomes.size(); k++) {
        if (!outcomes[k].replies) continue;
        if (auto clients = redis::read_client_list(outcomes[k].replies->front()))
            asked[k].first->clients[asked[k].second] = std::move(*clients);
    }
}

}  // namespace redisctl::observe
