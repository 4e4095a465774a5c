#include "session/unsaved_writes.h"

#include "model/data_ranking.h"
#include "session/identity.h"
#include "session/journal_directory.h"

#include <algorithm>

namespace redisctl {

namespace {

constexpr size_t journals_searched_for_saves = 20;

// A replica keeps its replication ID until a resync or a promotion changes its data.
bool has_dealt_with_writes_of(const changes::Recorded& change, const NodeState& node) {
    const auto run_id = change.plan.baseline.run_ids.find(node.name);
    const bool is_same_process = run_id != change.plan.baseline.run_ids.end() && run_id->second == node.view->run_id;
    return std::ranges::any_of(change.saved, [&](const changes::DivergentWrites& saved) {
        // heal goes on after a failed save only with --discard.
        const bool is_discarded = saved.replid.empty() && change.plan.command == "heal";
        return is_discarded ? is_same_process && saved.node == node.name : saved.replid == node.view->replid;
    });
}

}  // namespace

std::vector<std::string> replicas_with_unsaved_writes(Context& context, const InstanceState& state) {
    std::vector<const NodeState*> holders;
    for (const NodeState& node : state.nodes)
        if (model::may_have_own_writes(state, node)) holders.push_back(&node);
    if (holders.empty()) return {};

    const changes::SystemId system = identify(context, state);
    for (const changes::Recorded& change : changes::read_journals(context.environment(), journals_searched_for_saves,
                                                                  &changes::JournalSummary::names_master))
        if (changes::concerns(change, system))
            std::erase_if(holders, [&](const NodeState* node) { return has_dealt_with_writes_of(change, *node); });
    std::vector<std::string> names(holders.size());
    std::ranges::transform(holders, names.begin(), &NodeState::name);
    return names;
}

}  // namespace redisctl
