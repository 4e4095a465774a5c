#include "guard/outage.h"

#include "failover/checks/emergency_checks.h"
#include "model/instance_state.h"
#include "model/workers.h"

#include <algorithm>
#include <chrono>

namespace redisctl::guard {

namespace {

// Uses the same evidence as an emergency failover.
Outage::Remedy remedy_for(const InstanceState& state) {
    using Remedy = Outage::Remedy;
    const auto answers = [](const NodeState& node) { return node.view.has_value(); };
    if (state.has_master()) return Remedy::none;
    // A node that does not answer may be the master.
    if (state.masters.current.empty()) return std::ranges::all_of(state.nodes, answers) ? Remedy::heal : Remedy::none;
    // Without a path to the master, the other witnesses decide.
    const NodeState* master = state.node(state.masters.current);
    bool dead = master != nullptr && model::has_no_path(*master) && model::is_gone(*master->error());
    bool confirmed = false;
    for (const Evidence& evidence : hear_evidence(state)) {
        if (evidence.says_dead == SaysDead::no) return Remedy::none;
        (evidence.witness == "redisctl" ? dead : confirmed) |= evidence.says_dead == SaysDead::yes;
    }
    if (!dead) return Remedy::none;
    return confirmed ? Remedy::failover : Remedy::wait;
}

}  // namespace

void Outage::observe(const InstanceState& state, TimePoint now) {
    remedy_ = remedy_for(state);
    if (remedy_ == Remedy::none)
        since_.reset();
    else if (!since_)
        since_ = now;
}

Millis Outage::lasted(TimePoint now) const {
    return since_ ? std::chrono::duration_cast<Millis>(now - *since_) : Millis(0);
}

}  // namespace redisctl::guard
