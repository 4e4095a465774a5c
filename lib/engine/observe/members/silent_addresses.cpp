#include "observe/members/silent_addresses.h"

#include "fleet/relay_port.h"
#include "model/liveness.h"
#include "observe/members/reported_nodes.h"

#include <algorithm>
#include <utility>

namespace redisctl::observe {

namespace {

class AliasSearch {
  public:
    AliasSearch(const std::vector<fleet::Node>& nodes, const model::Answers& views, const OwnAddresses& own)
        : nodes_(nodes), views_(views.nodes), own_(own) {
        for (size_t i = 0; i < nodes_.size(); i++) {
            if (!views_[i]) continue;
            responding_.push_back(i);
            if (views_[i]->role == redis::Role::replica && views_[i]->link_up == true) linked_.push_back(i);
        }
    }

    std::optional<size_t> owner_of(const net::HostPort& address) const {
        std::vector<size_t> followers = linked_;
        std::erase_if(followers, [&](size_t replica) { return master_address(replica) != address; });
        // A server is alive at an address that has followers, whichever replica claims that address.
        if (!followers.empty()) return common_master(followers);

        std::vector<size_t> owners = linked_;
        std::erase_if(owners, [&](size_t replica) { return listed_address(replica) != address; });
        return single(owners);
    }

  private:
    static std::optional<size_t> single(const std::vector<size_t>& candidates) {
        if (candidates.size() != 1) return std::nullopt;
        return candidates.front();
    }

    net::HostPort master_address(size_t replica) const {
        return as_we_see(views_[replica]->master_host, views_[replica]->master_port, nodes_[replica]);
    }

    bool has_address(size_t node, const net::HostPort& address) const {
        const auto own = own_.find(nodes_[node].name);
        return known_as(nodes_[node], address) || (own != own_.end() && own->second == address);
    }

    std::vector<net::HostPort> online_replicas(size_t master) const {
        std::vector<net::HostPort> addresses;
        for (const redis::AttachedReplica& line : views_[master]->replicas)
            if (line.state == "online") addresses.push_back(as_we_see(line.host, line.port, nodes_[master]));
        return addresses;
    }

    bool serves(size_t master, size_t replica) const {
        if (views_[master]->replid != views_[replica]->replid) return false;
        // redisctl's own relay hides the replica's port, so that Sentinels do not discover it.
        const bool is_relayed = fleet::is_relay_port(master_address(replica).port);
        return std::ranges::any_of(online_replicas(master), [&](const net::HostPort& entry) {
            return has_address(replica, entry) || (is_relayed && entry.port == 0);
        });
    }

    // After a full resync, a replica reports its link a moment before its master reports it online.
    bool has_entry_for(size_t master, size_t replica) const {
        return std::ranges::any_of(views_[master]->replicas, [&](const redis::AttachedReplica& line) {
            return has_address(replica, as_we_see(line.host, line.port, nodes_[master]));
        });
    }

    // A common history is not enough: every node of a chain has it.
    std::optional<size_t> common_master(const std::vector<size_t>& followers) const {
        std::vector<size_t> masters = responding_;
        std::erase_if(masters, [&](size_t node) {
            const auto is_served = [&](size_t replica) { return serves(node, replica); };
            return std::ranges::count(followers, node) > 0 || std::ranges::none_of(followers, is_served);
        });
        return single(masters);
    }

    std::optional<net::HostPort> listed_address(size_t replica) const {
        const auto own = own_.find(nodes_[replica].name);
        if (own == own_.end()) return std::nullopt;
        const auto master = std::ranges::find_if(
            responding_, [&](size_t node) { return known_as(nodes_[node], master_address(replica)); });
        if (master == responding_.end() || serves(*master, replica)) return own->second;
        if (views_[*master]->replid != views_[replica]->replid) return std::nullopt;
        if (has_entry_for(*master, replica)) return own->second;

        // Source NAT changes the host, but the master has an entry for each linked replica, with the port that it sent.
        std::vector<net::HostPort> entries = online_replicas(*master);
        std::erase_if(entries, [&](const net::HostPort& entry) {
            const auto is_its_entry = [&](size_t other) { return has_address(other, entry); };
            return entry.port != own->second.port || std::ranges::any_of(linked_, is_its_entry);
        });
        if (entries.size() != 1) return std::nullopt;
        return entries.front();
    }

    const std::vector<fleet::Node>& nodes_;
    const std::vector<Result<redis::NodeView>>& views_;
    const OwnAddresses& own_;
    std::vector<size_t> responding_, linked_;
};

void add_alias_by_id(std::vector<fleet::Node>& processes, const std::map<std::string, size_t>& by_id,
                     const redis::Remembered& entry, const fleet::Node& sentinel) {
    const auto owner = by_id.find(entry.id);
    // A Sentinel keeps the ID of an address that it no longer reaches, and another process may be there now.
    if (owner == by_id.end() || !model::answers_sentinel(entry)) return;
    const net::HostPort address = as_we_see(entry.host, entry.port, sentinel);
    if (!any_known_as(processes, address)) processes[owner->second].aliases.push_back(address);
}

}  // namespace

void add_aliases_by_id(fleet::Instance& instance, const model::Answers& views) {
    std::map<std::string, size_t> nodes, sentinels;
    for (size_t i = 0; i < views.nodes.size(); i++)
        if (views.nodes[i]) nodes.try_emplace(views.nodes[i]->run_id, i);
    std::vector<std::pair<size_t, const redis::SentinelMaster*>> monitored;
    for (size_t i = 0; i < views.sentinels.size(); i++) {
        if (!views.sentinels[i]) continue;
        for (const redis::SentinelMaster& master : views.sentinels[i]->masters) {
            monitored.emplace_back(i, &master);
            // A copied sentinel.conf gives two Sentinels one ID, so it is used only behind a translated port.
            const bool is_translated = views.sentinels[i]->tcp_port != instance.sentinels[i].address.port;
            if (master.memory && is_translated) sentinels.try_emplace(master.memory->my_id, i);
        }
    }
    for (const auto& [index, master] : monitored) {
        const fleet::Node& sentinel = instance.sentinels[index];
        add_alias_by_id(instance.nodes, nodes, master->link, sentinel);
        if (!master->memory) continue;
        for (const redis::Remembered& replica : master->memory->replicas)
            add_alias_by_id(instance.nodes, nodes, replica, sentinel);
        for (const redis::Remembered& peer : master->memory->sentinels)
            add_alias_by_id(instance.sentinels, sentinels, peer, sentinel);
    }
}

std::optional<size_t> find_owner(const net::HostPort& address, const std::vector<fleet::Node>& nodes,
                                 const model::Answers& views, const OwnAddresses& own) {
    return AliasSearch(nodes, views, own).owner_of(address);
}

std::optional<ProvenAlias> find_proven_alias(const std::vector<fleet::Node>& nodes, const model::Answers& views,
                                             size_t named, const OwnAddresses& own) {
    const AliasSearch search(nodes, views, own);
    for (size_t i = named; i < nodes.size(); i++) {
        if (views.nodes[i]) continue;
        if (const std::optional<size_t> owner = search.owner_of(nodes[i].address)) return ProvenAlias{i, *owner};
    }
    return std::nullopt;
}

}  // namespace redisctl::observe
