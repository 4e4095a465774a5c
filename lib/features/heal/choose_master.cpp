#include "heal/choose_master.h"

#include "changes/executor/divergent_writes.h"
#include "heal/promotion_checks.h"
#include "model/data_ranking.h"
#include "model/isolation.h"
#include "model/surviving_data.h"
#include "redis/history.h"
#include "redis/keyspace.h"
#include "rules/emergency_findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <functional>
#include <map>

namespace redisctl::heal {

namespace {

using model::Confidence;

std::string describe_loss(const DivergentWrites& one) {
    std::string amount = amount_of(one);
    if (one.writes)
        amount += fmt::format(" ({} bytes)", one.bytes.value_or(0));
    else if (!one.bytes)
        return fmt::format("{} may have writes that {} does not have: {}", one.node, one.versus, one.reason);
    return fmt::format("{} has {} that {} does not have", one.node, amount, one.versus);
}

model::RankingEvidence ranking_evidence(const HealInput& input) {
    model::RankingEvidence evidence;
    for (const DivergentWrites& one : input.divergent_writes)
        evidence.has_extra_writes[{one.node, one.versus}] = may_hold_writes(one) || !one.whole;
    return evidence;
}

bool is_loading(const NodeState& node) {
    return node.view && node.view->loading == true;
}

class MasterChooser {
  public:
    MasterChooser(const InstanceState& state, const HealInput& input)
        : state_(state), input_(input), evidence_(ranking_evidence(input)), holders_(model::data_holders(state)) {}

    ChosenMaster choose() {
        if (follows_external_master(state_)) return {};
        result_.no_master = !state_.has_master();
        const model::DataRanking ranking = model::rank_data(state_, holders_, evidence_);
        if (!input_.keep.empty()) {
            keep_requested_node(ranking);
            return std::move(result_);
        }
        const std::string hint = hint_for(ranking);
        result_.obstacle =
            result_.no_master ? check_silent_nodes(state_, input_, hint) : check_designated_master(state_, hint);
        if (!result_.obstacle) follow(ranking);
        return std::move(result_);
    }

  private:
    void keep_requested_node(const model::DataRanking& ranking) {
        const NodeState& node = *state_.node(input_.keep);
        if (!node.view) return block("keep", node.name + " does not respond", "a node that responds", Hint("status"));
        if (!node.is_master()) result_.obstacle = check_promotion(state_, node);
        if (result_.obstacle) return;
        // The command may come from a hint that writes have outdated since.
        const bool is_outranked = !ranking.best.empty() && !ranking.is_best(source_of(node)->name);
        const std::string warning = is_outranked ? ", although " + ranking.best.front() + " has the best data" : "";
        settle(node.name, "as requested" + warning);
    }

    void follow(const model::DataRanking& ranking) {
        if (holders_.empty()) return block("survivor", "no replica has data to serve", "one", Hint("status"));
        // The diagnosis refuses this, and offers an emergency failover.
        if (const NodeState* master = state_.only_master(); master != nullptr && is_loading(*master))
            return settle(master->name, "it is the only master");
        if (const NodeState* loading = unranked_loading_node())
            return block("loading", loading->name + " is loading data that may be the newest", "not loading",
                         "wait until it has loaded its data: " + Hint("info", "persistence"));
        if (!may_act_on(ranking)) return ask_for_choice(ranking);

        std::vector<std::string> masters = ranking.best;
        std::erase_if(masters, [&](const std::string& name) { return !state_.node(name)->is_master(); });
        if (masters.size() > 1) return settle_on_most_reported(masters);
        if (state_.masters.claimed.size() == 1) return settle(masters.front(), "it is the only master");
        settle(ranking.best.front(), ranking.why);
    }

    // A node that loads its own files reports only a part of its keys.
    const NodeState* unranked_loading_node() const {
        const NodeState* master = state_.only_master();
        const auto loading = std::ranges::find_if(holders_, [&](const NodeState* node) {
            const bool is_in_place = master != nullptr && node->master_node == master->name;
            return is_loading(*node) && !node->view->is_resyncing && !is_in_place;
        });
        return loading == holders_.end() ? nullptr : *loading;
    }

    bool may_act_on(const model::DataRanking& ranking) const {
        if (ranking.confidence < Confidence::presumed) return false;
        const NodeState& best = *state_.node(ranking.best.front());
        // Clients use the masters, so only the user may replace them by a replica.
        if (state_.has_master()) return best.is_master();
        return ranking.confidence == Confidence::proven;
    }

    static std::vector<std::string> offered_by(const model::DataRanking& ranking) {
        return ranking.best.empty() ? ranking.choices : std::vector{ranking.best.front()};
    }

    std::string hint_for(const model::DataRanking& ranking) const {
        return rules::choice_hint(state_, offered_by(ranking),
                                  [](const std::string& node) { return Hint::again("--keep", node); });
    }

    void ask_for_choice(const model::DataRanking& ranking) {
        result_.choice = {offered_by(ranking), ranking.best.empty() ? "" : ranking.why};
        std::vector<std::string> facts;
        if (!ranking.best.empty())
            facts.push_back(fmt::format("{} has the best data: {}", ranking.best.front(), ranking.why));
        for (const std::string& node : offered_by(ranking))
            for (const DivergentWrites& one : lost_without(*state_.node(node))) {
                if (may_hold_writes(one)) facts.push_back(describe_loss(one));
                result_.lost.push_back(one);
            }
        if (!input_.divergent_writes.empty()) result_.lost = input_.divergent_writes;
        block("keep", fmt::to_string(fmt::join(facts, "; ")), "a master that has all the writes of the other nodes",
              hint_for(ranking));
    }

    void block(std::string name, std::string value, std::string limit, std::string hint) {
        result_.obstacle =
            Check{std::move(name), Verdict::block, "", std::move(value), std::move(limit), std::move(hint)};
    }

    // The node at the end of the working links; the node itself if it has none, or if they form a cycle.
    const NodeState* source_of(const NodeState& node) const {
        const NodeState* source = &node;
        for (size_t depth = 0; depth < state_.nodes.size(); depth++) {
            const NodeState* upstream = state_.node(source->master_node);
            if (source->view->link_up != true || upstream == nullptr || !upstream->view) return source;
            source = upstream;
        }
        return &node;
    }

    // A replica that is about to resync from its master needs no repair, unless its data is in question.
    bool is_ordinary_resync(const NodeState& replica, const NodeState& kept) const {
        if (!kept.is_master() || replica.master_node != kept.name) return false;
        if (is_loading(replica)) return true;
        const model::DataRanking ranking = model::rank_data(state_, {&kept, &replica}, evidence_);
        if (!ranking.is_best(kept.name)) return false;
        if (ranking.confidence == Confidence::proven) return true;
        // With --keep, the user decides between datasets, and expects all the others to be saved.
        if (!input_.keep.empty()) return false;
        // The replica cannot find an isolated master, so only this repair would start the resync.
        if (model::is_isolated(state_, kube::pod_named(state_.pods, kept.pod))) return false;
        const bool is_ahead = redis::compare(*replica.view, *kept.view).only_first > 0;
        // heal would itself discard the last copy of that data, by repointing the replica's own replicas.
        const auto has_its_data = [&](const NodeState* node) {
            return node != &replica && source_of(*node) == &replica;
        };
        return !is_ahead && std::ranges::none_of(holders_, has_its_data);
    }

    // A restart from an AOF erases the history, so nothing shows whether such a replica has writes of its own.
    std::vector<DivergentWrites> left_to_resync(const NodeState& kept) const {
        std::vector<DivergentWrites> left;
        for (const NodeState* node : holders_) {
            if (!node->is_replica() || node->view->link_up == true || is_loading(*node)) continue;
            if (!is_ordinary_resync(*node, kept)) continue;
            if (model::rank_data(state_, {&kept, node}, evidence_).confidence == Confidence::proven) continue;
            left.push_back({.node = node->name, .versus = kept.name, .reason = "it was left to its own resync"});
        }
        return left;
    }

    // A writable replica's own writes are in no offset, and a full resync erases them.
    bool may_lose_local_writes(const NodeState& node, const NodeState& kept) const {
        if (!node.is_replica() || node.view->read_only != false) return false;
        const bool needs_link_repair = node.view->link_up != true && !is_loading(node);
        const bool stays_as_it_is = kept.is_master() && node.master_node == kept.name && !needs_link_repair;
        return !stays_as_it_is && source_of(node) != &kept;
    }

    // The writes of other nodes that `kept` lacks: as read from their backlogs, or else estimated from the offsets.
    std::vector<DivergentWrites> lost_without(const NodeState& kept) const {
        std::vector<DivergentWrites> lost;
        // A master hands its last writes over to its linked replica.
        const NodeState& source = *source_of(kept);
        const NodeState& reference = source.is_master() ? source : kept;
        for (const NodeState* other : holders_) {
            if (other == &reference || other->view->run_id == kept.view->run_id) continue;
            // A node without keys has no writes that could be lost, only deletions.
            if (redis::keys_by_database(other->info).empty()) continue;
            if (may_lose_local_writes(*other, kept)) {
                lost.push_back({.node = other->name, .versus = kept.name, .reason = "it is a writable replica"});
                continue;
            }
            // A linked replica has no writes of its own.
            if (source_of(*other) != other || is_ordinary_resync(*other, kept)) continue;
            lost.push_back(writes_only_on(*other, reference));
            lost.back().versus = kept.name;
        }
        std::erase_if(lost, [](const DivergentWrites& one) { return one.bytes == 0; });
        return lost;
    }

    DivergentWrites writes_only_on(const NodeState& node, const NodeState& versus) const {
        for (const DivergentWrites& read : input_.divergent_writes)
            if (read.node == node.name && read.versus == versus.name) return read;
        return divergent_writes_by_offsets(node.name, versus.name, redis::compare(*node.view, *versus.view));
    }

    // Between masters with the same data, Services and Sentinels count most: they direct the clients.
    void settle_on_most_reported(const std::vector<std::string>& masters) {
        static const std::map<std::string, int64_t> weights{
            {"service", 1'000}, {"sentinel", 1'000}, {"label", 100}, {"role", 1}};
        constexpr int64_t journal_weight = 500;
        const std::string designated = model::designated_master(state_);
        if (std::ranges::count(masters, designated) > 0) return settle(designated, "the last failover promoted it");

        std::string best;
        std::vector<std::string> best_sources;
        int64_t most = -1;
        for (const std::string& node : masters) {
            int64_t points = 0;
            std::vector<std::string> sources;
            for (const model::Witness& witness : state_.witnesses) {
                if (witness.says != node || witness.by == node) continue;
                points += weights.at(witness.source);
                sources.push_back(witness.source == "role" ? witness.by : witness.source + " " + witness.by);
            }
            if (promoted_by_last_change(node)) {
                points += journal_weight;
                sources.push_back("the journal of " + input_.journals.front().operation);
            }
            if (points <= most) continue;
            most = points;
            best = node;
            best_sources = std::move(sources);
        }
        if (best_sources.empty()) return settle(best, "no Sentinel, Service or replica points to another node");
        settle(best, fmt::format("reported as the master by {}", fmt::join(best_sources, ", ")));
    }

    // True if the last change promoted this node and it has not restarted since: a restart takes the role from the
    // file.
    bool promoted_by_last_change(const std::string& node) const {
        if (input_.journals.empty()) return false;
        const Plan& last = input_.journals.front().plan;
        const auto run_id = last.baseline.run_ids.find(node);
        return last.to == node &&
               (run_id == last.baseline.run_ids.end() || run_id->second == state_.view_of(node)->run_id);
    }

    void refuse_terminating(const NodeState& node) {
        model::RankedNodes staying = holders_;
        std::erase_if(staying, std::mem_fn(&NodeState::terminating));
        std::string hint = hint_for(model::rank_data(state_, staying, evidence_));
        if (hint.empty()) hint = Hint::kubectl("get pods", "-n", state_.ns, "--watch");
        block("terminating", node.name + " is being deleted", "a pod that stays", std::move(hint));
    }

    void settle(const std::string& name, std::string why) {
        const NodeState& node = *state_.node(name);
        if (node.terminating && !node.is_master()) return refuse_terminating(node);
        result_.node = name;
        result_.why = std::move(why);
        result_.lost = lost_without(node);
        result_.left_to_resync = left_to_resync(node);
        if (node.is_master()) return;
        if (const NodeState& source = *source_of(node); source.is_master()) result_.handed_over_by = source.name;
        for (DivergentWrites& unreachable : unreachable_writes(state_, input_)) {
            unreachable.versus = name;
            result_.lost.push_back(std::move(unreachable));
        }
    }

    const InstanceState& state_;
    const HealInput& input_;
    const model::RankingEvidence evidence_;
    const model::RankedNodes holders_;
    ChosenMaster result_;
};

}  // namespace

ChosenMaster choose_master(const InstanceState& state, const HealInput& input) {
    return MasterChooser(state, input).choose();
}

}  // namespace redisctl::heal
