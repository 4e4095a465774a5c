#include "topology/join.h"

#include "topology/addresses.h"
#include "topology/findings.h"
#include "topology/graph.h"
#include "topology/lag.h"
#include "topology/role_labels.h"
#include "topology/services.h"
#include "topology/system.h"
#include "topology/witnesses.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

namespace redisctl::topology {

namespace {

// Without an address there is none to show, not ":6379".
std::string address_text(const fleet::Node& node) {
    return node.address.host.empty() ? std::string() : net::to_string(node.address);
}

template <class Seen, class View>
Seen begin(const fleet::Node& node, const Result<View>& answer) {
    Seen seen;
    seen.name = node.name;
    seen.pod = node.pod;
    seen.k8s_node = node.k8s_node;
    seen.address = address_text(node);
    if (answer)
        seen.view = *answer;
    else
        seen.error = answer.error();
    return seen;
}

// Does all of it follow one master outside, and get its data? A migration makes it so.
bool follows_another_system(const Picture& picture, const Graph& graph) {
    std::set<std::string> masters;
    for (size_t i = 0; i < picture.nodes.size(); i++) {
        if (!picture.nodes[i].view) continue;
        const auto& top = picture.nodes[graph.end[i].last].view;
        if (graph.end[i].kind != ChainEnd::outside || top->link_up != true || graph.leaving[graph.end[i].last])
            return false;
        masters.insert(net::to_string({top->master_host, static_cast<uint16_t>(top->master_port.value_or(0))}));
    }
    return masters.size() == 1;
}

// ORPHAN says it, and these only what follows from it.
bool follows_from_that(const Finding& finding) {
    constexpr std::array<std::string_view, 4> codes{"NO_MASTER", "MASTER_DISAGREEMENT", "REPLICA_OF_REPLICA",
                                                    "SERVICE_ROUTES_TO_REPLICA"};
    return std::ranges::find(codes, finding.code) != codes.end();
}

}  // namespace

std::string_view health_name(Health health) {
    switch (health) {
        case Health::healthy:
            return "healthy";
        case Health::degraded:
            return "degraded";
        case Health::critical:
            return "critical";
        case Health::unknown:
            return "unknown";
    }
    return "unknown";
}

Picture join(const fleet::Instance& instance, const Answers& answers, const std::string& system_override,
             const std::vector<std::string>& ignored) {
    Picture picture;
    picture.ignored = ignored;
    picture.name = instance.name;
    picture.ns = instance.ns;
    for (size_t i = 0; i < instance.nodes.size(); i++) {
        picture.nodes.push_back(begin<NodePicture>(instance.nodes[i], answers.nodes[i]));
        picture.nodes.back().role_label = role_label(instance.nodes[i].labels);
    }
    for (size_t i = 0; i < instance.sentinels.size(); i++)
        picture.sentinels.push_back(begin<SentinelPicture>(instance.sentinels[i], answers.sentinels[i]));

    AddressBook book(instance, answers);
    auto graph = make_graph(instance, answers, book);
    for (size_t i = 0; i < picture.nodes.size(); i++)
        if (graph.master[i]) picture.nodes[i].master_node = picture.nodes[*graph.master[i]].name;
    measure_lag(picture, instance, answers, book, graph);
    picture.services = see_services(instance, book, picture, answers.proxies);

    auto system = system_override.empty() ? recognise(instance, picture, graph)
                                          : System{system_override, {"--system " + system_override}};
    picture.system = std::move(system.name);
    picture.evidence = std::move(system.evidence);
    picture.loses_config = loses_config(instance, picture);
    picture.witnesses = hear_witnesses(picture, instance, book, graph);
    if (picture.traits().roles_by != RolesBy::a_cluster && picture.traits().roles_by != RolesBy::chance)
        picture.master = agreed_master(picture, graph);

    Findings findings(instance, picture);
    // Its hints lead on; what is wrong with single nodes is often the consequence.
    find_about_master(findings, instance, picture, graph);
    find_about_nodes(findings, instance, picture, graph);
    find_about_surroundings(findings, instance, picture);
    picture.findings = findings.take();
    if (follows_another_system(picture, graph)) std::erase_if(picture.findings, follows_from_that);
    judge(picture);
    return picture;
}

}  // namespace redisctl::topology
