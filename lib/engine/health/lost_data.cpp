#include "health/lost_data.h"

#include "base/text.h"
#include "changes/plan/same_system.h"
#include "checks/check_names.h"
#include "model/data_ranking.h"
#include "model/erased_data.h"
#include "model/promotion_record.h"
#include "model/surviving_data.h"
#include "redis/info_fields.h"
#include "redis/keyspace.h"
#include "redis/statistics.h"
#include "rules/lost_data.h"
#include "session/journal_directory.h"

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

void find_emptied_replicas(Context& context, InstanceState& state) {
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

// The newest change that chose a master; nullopt unless it knew that a restart would undo it.
std::optional<model::PromotionRecord> unsaved_promotion(const Context& context, const InstanceState& state) {
    constexpr size_t journals_searched = 20;
    const changes::SystemId system = changes::system_of(state);
    for (const changes::Recorded& recorded :
         changes::read_journals(context.environment(), journals_searched, &changes::JournalSummary::names_master)) {
        if (!recorded.promoted || !changes::concerns(recorded, system)) continue;
        const auto is_risk = [](const changes::Check& check) {
            return check.name == failover::check_names::restart && !check.is_ok();
        };
        if (std::ranges::none_of(recorded.plan.checks, is_risk)) return std::nullopt;
        return model::PromotionRecord{recorded.plan.to, parse_rfc3339(recorded.started).value_or(0), ""};
    }
    return std::nullopt;
}

// Plain hosts have no Service that could record the failover.
void find_reverted_failover(const Context& context, InstanceState& state) {
    const NodeState* master = state.only_master();
    if (!state.ns.empty() || !state.sentinels.empty() || master == nullptr || !master->view) return;
    // The promoted node cannot have rejoined without a full resync, so other instances need no journal.
    if (redis::info_count(*master->view, "sync_full").value_or(0) == 0) return;
    if (!master->view->replid2.empty() && !model::has_never_replicated(*master->view)) return;
    const std::optional<model::PromotionRecord> record = unsaved_promotion(context, state);
    const NodeState* promoted = record ? state.node(record->pod) : nullptr;
    if (promoted == nullptr) return;
    if (const auto loss = model::reverted_promotion(*record, *promoted, *master))
        rules::report_reverted_failover(state, *loss);
}

}  // namespace

void add_lost_data_finding(Context& context, InstanceState& state) {
    find_emptied_replicas(context, state);
    find_reverted_failover(context, state);
}

void add_lost_data_findings(Context& context, Observation& seen) {
    for (size_t i = 0; i < seen.instances.size(); i++) add_lost_data_finding(context, seen.instances[i]);
}

}  // namespace redisctl::health
