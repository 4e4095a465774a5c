#include "health/lost_data.h"

#include "model/data_ranking.h"
#include "model/erased_data.h"
#include "model/surviving_data.h"
#include "redis/info_fields.h"
#include "redis/keyspace.h"
#include "redis/statistics.h"
#include "rules/lost_data.h"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace redisctl::health {

namespace {

// The loss is reported this long after the restart, and for as long as the master stays empty.
constexpr int64_t loss_reported_for_seconds = 3'600;

bool may_have_emptied(const NodeState& master, const NodeState& replica) {
    if (!master.is_master() || replica.master_node != master.name || replica.view->link_up != true) return false;
    const redis::NodeView& view = *master.view;
    const bool is_recent = view.uptime_seconds < loss_reported_for_seconds || redis::key_count(view) == 0;
    // A master that was promoted has a previous replication ID, but so has one that loaded an RDB.
    const bool started_as_master = view.replid2.empty() || model::has_never_replicated(view);
    return is_recent && started_as_master && view.uptime_seconds < replica.view->uptime_seconds;
}

void add_lost_data_finding(Context& context, InstanceState& state) {
    const auto master = std::ranges::find_if(state.nodes, &NodeState::is_master);
    const bool can_be_saved = model::find_emptied_master(state).master != nullptr ||
                              model::better_than_master(state) != nullptr || state.masters.claimed.size() > 1;
    if (master == state.nodes.end() || can_be_saved) return;
    // A replica with an earlier history is refused a partial resync, so other instances need no second reading.
    if (redis::info_count(*master->view, "sync_partial_err") == 0) return;
    std::vector<fleet::Call> calls{{&*master, {{"INFO", "all"}}}};
    for (size_t i = 0; i < state.nodes.size(); i++)
        if (may_have_emptied(*master, state.nodes[i])) calls.push_back({&state.nodes[i], {{"INFO", "all"}}});
    if (calls.size() == 1) return;

    std::vector<redis::InfoFields> infos;
    for (const fleet::Outcome& outcome : context.ask(calls))
        infos.push_back(outcome.replies ? redis::parse_info(outcome.replies->front().text) : redis::InfoFields());
    const auto was_erased = [&](const redis::InfoFields& replica) {
        return model::has_erased_replica(infos.front(), replica);
    };
    if (std::any_of(infos.begin() + 1, infos.end(), was_erased)) rules::report_lost_data(state, *master);
}

}  // namespace

void add_lost_data_findings(Context& context, Observation& seen) {
    for (size_t i = 0; i < seen.instances.size(); i++) add_lost_data_finding(context, seen.instances[i]);
}

}  // namespace redisctl::health
