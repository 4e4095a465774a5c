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
#include <map>
#include <set>
#include <utility>

namespace redisctl::topology {

namespace {

template <class Seen, class View>
Seen begin(const fleet::Node& node, const Result<View>& answer) {
    Seen seen;
    seen.name = node.name;
    seen.pod = node.pod;
    seen.k8s_node = node.k8s_node;
    if (!node.address.host.empty()) seen.address = net::to_string(node.address);
    if (answer)
        seen.view = *answer;
    else
        seen.error = answer.error();
    return seen;
}

std::map<std::string, int64_t> restarts_by_pod(const fleet::Instance& instance) {
    std::map<std::string, int64_t> restarts;
    for (const kube::Pod* pod : instance.pods)
        for (const kube::ContainerStatus& container : pod->statuses) restarts[pod->meta.name] += container.restarts;
    return restarts;
}

// Does all of it follow one master outside, and get its data? A migration makes it so.
bool follows_another_system(const Picture& picture, const Graph& graph) {
    std::set<std::string> masters;
    for (size_t i = 0; i < picture.nodes.size(); i++) {
        if (!picture.nodes[i].view) continue;
        const auto& top = picture.nodes[graph.end[i].last].view;
        if (graph.end[i].kind != ChainEnd::outside || top->link_up != true || graph.leaving[graph.end[i].last])
            return false;
        masters.insert(reported_address(top->master_host, top->master_port));
    }
    return masters.size() == 1;
}

// Consequences of a master that was not asked, which ORPHAN or MASTER_NOT_SELECTED reports.
bool follows_from_that(const Finding& finding) {
    constexpr std::array<std::string_view, 4> codes{"NO_MASTER", "MASTER_DISAGREEMENT", "REPLICA_OF_REPLICA",
                                                    "SERVICE_ROUTES_TO_REPLICA"};
    return std::ranges::find(codes, finding.code) != codes.end();
}

}  // namespace

std::string reported_address(const std::string& host, std::optional<int64_t> port) {
    return port ? net::to_string({host, static_cast<uint16_t>(*port)}) : host;
}

const NodePicture* Picture::node(std::string_view node_name) const {
    const auto found = std::ranges::find(nodes, node_name, &NodePicture::name);
    return found == nodes.end() ? nullptr : &*found;
}

Answers reported_views(const Picture& picture) {
    Answers answers;
    for (const NodePicture& node : picture.nodes)
        answers.nodes.push_back(node.view ? Result<redis::NodeView>(*node.view) : fail(node.error.value_or(Error{})));
    for (const SentinelPicture& one : picture.sentinels)
        answers.sentinels.push_back(one.view ? Result<redis::SentinelView>(*one.view)
                                             : fail(one.error.value_or(Error{})));
    return answers;
}

std::string_view health_name(Health health) {
    constexpr std::array<std::string_view, 4> names{"healthy", "degraded", "critical", "unknown"};
    return names.at(static_cast<size_t>(health));
}

Picture join(const fleet::Instance& instance, const Answers& answers, const std::string& system_override,
             const std::vector<std::string>& ignored) {
    Picture picture;
    picture.ignored = ignored;
    picture.name = instance.name;
    picture.ns = instance.ns;
    std::map<std::string, int64_t> restarts = restarts_by_pod(instance);
    const std::vector<std::string_view> role_keys = movable_role_keys(instance);
    for (size_t i = 0; i < instance.nodes.size(); i++) {
        picture.nodes.push_back(begin<NodePicture>(instance.nodes[i], answers.nodes[i]));
        picture.nodes.back().role_label = role_label(instance.nodes[i].labels, role_keys);
        if (!instance.nodes[i].pod.empty()) picture.nodes.back().restarts = restarts[instance.nodes[i].pod];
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
    picture.unselected_master = unselected_master(instance, answers);
    picture.witnesses = hear_witnesses(picture, instance, book, graph);
    if (picture.traits().roles_by != RolesBy::a_cluster && picture.traits().roles_by != RolesBy::chance)
        picture.master = agreed_master(picture, graph);

    Findings findings(instance, picture);
    // Its hints lead on; what is wrong with single nodes is often the consequence.
    find_about_master(findings, instance, picture, graph);
    find_about_nodes(findings, instance, picture, graph);
    find_about_surroundings(findings, instance, picture);
    picture.findings = findings.take();
    if (!picture.unselected_master.empty() || follows_another_system(picture, graph))
        std::erase_if(picture.findings, follows_from_that);
    judge(picture);
    return picture;
}

}  // namespace redisctl::topology
