#include "guard/outage.h"

#include "failover/emergency_checks.h"
#include "health/facts.h"

#include <algorithm>
#include <chrono>

namespace redisctl::guard {

namespace {

// By the witnesses of an emergency.
Outage::Way way_out(const Facts& facts) {
    using Way = Outage::Way;
    const auto is_master = [](const NodeFacts& node) { return node.view && node.view->role == redis::Role::master; };
    const auto answers = [](const NodeFacts& node) { return node.view.has_value(); };
    if (std::ranges::any_of(facts.nodes, is_master)) return Way::none;
    // Where some are silent, nobody can tell whether one of them is it.
    if (facts.master.empty()) return std::ranges::all_of(facts.nodes, answers) ? Way::heal : Way::none;
    bool dead = false, noticed = false;
    for (const Evidence& one : hear_evidence(facts)) {
        if (one.says_dead == SaysDead::no) return Way::none;
        (one.witness == "redisctl" ? dead : noticed) |= one.says_dead == SaysDead::yes;
    }
    if (!dead) return Way::none;
    return noticed ? Way::failover : Way::wait;
}

}  // namespace

void Outage::see(const fleet::Instance& instance, const topology::Picture& picture, const topology::Answers& answers,
                 TimePoint now) {
    Facts facts;
    facts.instance = instance;
    facts.picture = picture;
    for (const Result<redis::NodeView>& view : answers.nodes) facts.nodes.emplace_back().view = view;
    find_master(facts);
    way_ = way_out(facts);
    if (way_ == Way::none)
        since_.reset();
    else if (!since_)
        since_ = now;
}

Millis Outage::lasted(TimePoint now) const {
    return since_ ? std::chrono::duration_cast<Millis>(now - *since_) : Millis(0);
}

}  // namespace redisctl::guard
