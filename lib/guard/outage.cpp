#include "guard/outage.h"

#include "failover/checks/emergency_checks.h"
#include "health/facts.h"

#include <algorithm>
#include <chrono>

namespace redisctl::guard {

namespace {

// Uses the same evidence as an emergency failover.
Outage::Remedy remedy_for(const Facts& facts) {
    using Remedy = Outage::Remedy;
    const auto is_master = [](const NodeFacts& node) { return node.view && node.view->role == redis::Role::master; };
    const auto answers = [](const NodeFacts& node) { return node.view.has_value(); };
    if (std::ranges::any_of(facts.nodes, is_master)) return Remedy::none;
    // A node that does not answer may be the master.
    if (facts.master.empty()) return std::ranges::all_of(facts.nodes, answers) ? Remedy::heal : Remedy::none;
    bool dead = false, confirmed = false;
    for (const Evidence& evidence : hear_evidence(facts)) {
        if (evidence.says_dead == SaysDead::no) return Remedy::none;
        (evidence.witness == "redisctl" ? dead : confirmed) |= evidence.says_dead == SaysDead::yes;
    }
    if (!dead) return Remedy::none;
    return confirmed ? Remedy::failover : Remedy::wait;
}

}  // namespace

void Outage::observe(const fleet::Instance& instance, const topology::Picture& picture,
                     const topology::Answers& answers, TimePoint now) {
    Facts facts;
    facts.instance = instance;
    facts.picture = picture;
    for (const Result<redis::NodeView>& view : answers.nodes) facts.nodes.emplace_back().view = view;
    find_master(facts);
    remedy_ = remedy_for(facts);
    if (remedy_ == Remedy::none)
        since_.reset();
    else if (!since_)
        since_ = now;
}

Millis Outage::lasted(TimePoint now) const {
    return since_ ? std::chrono::duration_cast<Millis>(now - *since_) : Millis(0);
}

}  // namespace redisctl::guard
