#include "rules/links/partition.h"

#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <string>

namespace redisctl::rules {

namespace {

const std::string& machine_of(const LinkEnd& end) {
    return end.node->pod.empty() ? end.node->address.host : end.node->pod;
}

// A link to an announced address has its own lead.
bool may_be_cut(const FaultyLink& one) {
    const Link& link = one.link;
    if (one.fault.layer != Layer::unknown || link.state != LinkState::down) return false;
    return !link.to.node->pod.empty() || link.host == link.to.node->address.host;
}

struct Sides {
    std::set<std::string> left, right;

    bool leads_right(const Link& link) const {
        return left.contains(machine_of(link.from)) && right.contains(machine_of(link.to));
    }
    bool leads_left(const Link& link) const {
        return right.contains(machine_of(link.from)) && left.contains(machine_of(link.to));
    }
};

// Puts the two ends of each link on opposite sides, starting from the first link.
Sides sides_of(const std::vector<FaultyLink*>& cut) {
    Sides sides{{machine_of(cut.front()->link.from)}, {}};
    const auto place_opposite = [&](const std::string& placed, const std::string& other) {
        if (sides.left.contains(other) || sides.right.contains(other)) return false;
        if (sides.left.contains(placed)) return sides.right.insert(other).second;
        return sides.right.contains(placed) && sides.left.insert(other).second;
    };
    for (bool has_grown = true; has_grown;) {
        has_grown = false;
        for (const FaultyLink* one : cut) {
            const std::string &from = machine_of(one->link.from), &to = machine_of(one->link.to);
            has_grown = place_opposite(from, to) || place_opposite(to, from) || has_grown;
        }
    }
    return sides;
}

std::string list_of(const std::set<std::string>& machines) {
    return some_of(std::vector<std::string>(machines.begin(), machines.end()));
}

}  // namespace

void explain_partition(std::vector<FaultyLink>& faulty) {
    std::vector<FaultyLink*> cut;
    for (FaultyLink& one : faulty)
        if (may_be_cut(one)) cut.push_back(&one);
    if (cut.empty()) return;
    const Sides sides = sides_of(cut);
    const auto rightward = std::ranges::count_if(cut, [&](const auto* one) { return sides.leads_right(one->link); });
    const auto leftward = std::ranges::count_if(cut, [&](const auto* one) { return sides.leads_left(one->link); });
    if (rightward == 0 || leftward == 0 || rightward + leftward != std::ssize(cut)) return;

    for (FaultyLink* one : cut) {
        one->fault.why =
            fmt::format("a network partition seems to separate {} from {}", list_of(sides.left), list_of(sides.right));
        one->fault.fix = "check the routes, firewalls and NetworkPolicies between these two sides";
    }
}

}  // namespace redisctl::rules
