// The rules by which the ranking of model/data_ranking.h compares two nodes. Pure.
#pragma once

#include "model/data_ranking.h"
#include "model/instance_state.h"

#include <string>

namespace redisctl::model {

struct Preference {
    Confidence confidence = Confidence::none;
    const char* why = "";
};

// The master has restarted from an RDB, and the replica has more of that history than pings can explain.
bool has_writes_after_rdb_of(const redis::NodeView& replica, const redis::NodeView& master);

// Every node that is passed in must have a view.
class DataComparison {
  public:
    // Both must outlive it.
    DataComparison(const InstanceState& state, const RankingEvidence& evidence);

    // How certain it is that the data of `one` is at least as good as that of `other`.
    Preference prefer(const NodeState& one, const NodeState& other) const;

    bool has_all_writes_of(const NodeState& one, const NodeState& other) const;

    // A master by a promotion, a failover's record or the Sentinels' election.
    bool is_chosen_master(const NodeState& node) const;

  private:
    bool has_data_lost_by(const NodeState& one, const NodeState& other) const;
    bool is_working_master_beside(const NodeState& one, const NodeState& other) const;
    bool is_further(const NodeState& one, const NodeState& other) const;
    bool is_ahead_of_reloaded(const NodeState& one, const NodeState& other) const;
    bool is_on_later_branch(const NodeState& one, const NodeState& other) const;
    bool has_far_more_keys(const NodeState& one, const NodeState& other) const;
    bool has_more_keys_after_restart(const NodeState& one, const NodeState& other) const;
    bool was_last_master(const NodeState& one, const NodeState& other) const;
    bool is_as_good_a_replica(const NodeState& one, const NodeState& other) const;

    redis::Position position(const NodeState& node) const;
    bool is_routed_to(const NodeState& node) const;
    bool may_be_former_master(const NodeState& node) const;

    const InstanceState& state_;
    const RankingEvidence& evidence_;
    std::string designated_;
};

}  // namespace redisctl::model
