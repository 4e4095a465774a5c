#include "health/links.h"

#include <algorithm>

namespace redisctl::health {

namespace {

LinkEnd node_end(const failover::Facts& facts, size_t i) {
    const fleet::Node& node = facts.instance.nodes[i];
    return {&node, facts.inspection_of(node.name), &facts.picture.nodes[i], nullptr};
}

LinkEnd sentinel_end(const failover::Facts& facts, size_t i) {
    const fleet::Node& node = facts.instance.sentinels[i];
    return {&node, facts.inspection_of(node.name), nullptr, &facts.picture.sentinels[i]};
}

Link replication_link(const failover::Facts& facts, size_t replica) {
    const redis::NodeView& view = *facts.picture.nodes[replica].view;
    const std::optional<size_t> master = facts.index_of(facts.picture.nodes[replica].master_node);
    // Until the master sends the RDB file, only its own list shows that a resync has begun.
    const auto is_waiting = [&](const redis::AttachedReplica& line) {
        return line.state != "online" && line.port == view.tcp_port;
    };
    const bool is_served = master && facts.picture.nodes[*master].view && view.role_state != "connect" &&
                           std::ranges::any_of(facts.picture.nodes[*master].view->replicas, is_waiting);
    const bool resyncing = view.sync_in_progress == true || view.loading == true || is_served;
    return {node_end(facts, replica), master ? node_end(facts, *master) : LinkEnd{},
            view.link_up == true ? LinkState::up
            : resyncing          ? LinkState::resyncing
                                 : LinkState::down,
            view.master_host, view.master_port.value_or(0)};
}

}  // namespace

const topology::NodePicture* only_master(const topology::Picture& picture) {
    const topology::NodePicture* master = nullptr;
    for (const topology::NodePicture& node : picture.nodes) {
        if (!node.is_master()) continue;
        if (master != nullptr && master->view->run_id != node.view->run_id) return nullptr;
        if (master == nullptr) master = &node;
    }
    return master;
}

std::vector<Link> links_of(const failover::Facts& facts) {
    std::vector<Link> links;
    if (facts.picture.traits().is_cluster()) return links;
    const topology::NodePicture* master = only_master(facts.picture);
    std::vector<size_t> replicas, candidates;
    for (size_t i = 0; i < facts.picture.nodes.size(); i++) {
        if (!facts.picture.nodes[i].is_replica()) continue;
        links.push_back(replication_link(facts, i));
        replicas.push_back(i);
        if (facts.picture.nodes[i].view->priority != 0) candidates.push_back(i);
    }
    for (const topology::SentinelLink& link : topology::sentinel_links(facts.instance, facts.picture))
        links.push_back({sentinel_end(facts, link.sentinel),
                         link.to_sentinel ? sentinel_end(facts, link.target) : node_end(facts, link.target), link.state,
                         link.host, link.port});
    if (master == nullptr) return links;

    const auto add_standby = [&](size_t from, size_t to) {
        links.push_back({node_end(facts, from), node_end(facts, to), LinkState::standby, {}, 0});
    };
    for (const size_t candidate : candidates) add_standby(*facts.index_of(master->name), candidate);
    for (const size_t replica : replicas) {
        auto next = std::ranges::upper_bound(candidates, replica);
        if (next == candidates.end()) next = candidates.begin();
        if (next != candidates.end() && *next != replica) add_standby(replica, *next);
    }
    return links;
}

}  // namespace redisctl::health
