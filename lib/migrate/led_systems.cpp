#include "migrate/led_systems.h"

#include "failover/switch_input.h"
#include "kube/resource.h"
#include "kube/spotahome.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

namespace redisctl::migrate {

using namespace failover;

namespace {

std::string failover_of(const fleet::Node& node) {
    const auto label = node.labels.find(std::string(kube::failover_label));
    return label == node.labels.end() ? std::string() : label->second;
}

}  // namespace

bool is_led(const Facts& facts, const std::string& node) {
    return !failover_of(facts.instance.nodes[*facts.index_of(node)]).empty();
}

Step* add_lead(Plan& plan, const Facts& facts, const std::string& name, const net::HostPort& outside,
               const std::string& whom, bool sentinels) {
    if (!is_led(facts, name)) return nullptr;
    const fleet::Node& node = facts.instance.nodes[*facts.index_of(name)];
    const std::string failover = failover_of(node);
    return &add_step(plan, "lead-" + failover, fmt::format("Let the operator make {} follow {}.", failover, whom), name,
                     LeadOperator{node.ns, failover, outside.host, outside.port, sentinels});
}

void add_freeing(Plan& plan, const Facts& facts, const std::string& name) {
    if (!is_led(facts, name)) return;
    const fleet::Node& node = facts.instance.nodes[*facts.index_of(name)];
    const std::string failover = failover_of(node);
    add_step(plan, "free-" + failover, fmt::format("Let the operator see to a master in {}.", failover), name,
             LeadOperator{node.ns, failover, "", 0, false});
}

void tell_operators(Plan& plan, const Facts& facts, const std::string& from, const std::string& to) {
    Plan told;
    add_lead(told, facts, from, address_to_follow(facts, to), to, true);
    add_freeing(told, facts, to);
    // The operator has barred all that follow one outside, and does not take that back.
    Send priorities;
    for (size_t i = 0; i < facts.instance.nodes.size(); i++)
        if (const fleet::Node& node = facts.instance.nodes[i];
            facts.nodes[i].view && facts.nodes[i].view->priority == 0 && !failover_of(node).empty() &&
            node.of_other_system == facts.instance.nodes[*facts.index_of(to)].of_other_system)
            priorities.to.push_back({node.name, {config_set("replica-priority", "100")}});
    if (!priorities.to.empty())
        add_step(told, "priorities", "Let the nodes be promoted again.", "", std::move(priorities)).essential = false;
    const auto moved = std::ranges::find_if(plan.steps, &Step::commits);
    if (moved != plan.steps.end())
        plan.steps.insert(moved + 1, std::make_move_iterator(told.steps.begin()),
                          std::make_move_iterator(told.steps.end()));
}

void leave_out_led_sentinels(Facts& facts) {
    std::vector<fleet::Node>& nodes = facts.instance.sentinels;
    for (size_t i = nodes.size(); i-- > 0;) {
        if (failover_of(nodes[i]).empty()) continue;
        const auto at = static_cast<std::ptrdiff_t>(i);
        nodes.erase(nodes.begin() + at);
        facts.sentinels.erase(facts.sentinels.begin() + at);
        facts.picture.sentinels.erase(facts.picture.sentinels.begin() + at);
    }
}

std::vector<kube::Access> access_to_led(const Facts& facts) {
    std::vector<kube::Access> needed;
    std::set<std::string> known;
    for (const fleet::Node& node : facts.instance.nodes)
        if (const std::string failover = failover_of(node);
            !failover.empty() && known.insert(node.ns + "/" + failover).second)
            needed.push_back(kube::access_to("patch", kube::resource::redis_failovers, node.ns, failover));
    return needed;
}

}  // namespace redisctl::migrate
