#include "observe/sentinel_group.h"

#include "fleet/finder.h"
#include "redis/sentinel_memory.h"
#include "session/reported_nodes.h"
#include "session/views.h"
#include "topology/addresses.h"
#include "topology/join.h"
#include "topology/lag.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

namespace redisctl::observe {

namespace {

using Memories = std::vector<Result<redis::SentinelMemory>>;

// One for each Sentinel of the instance.
Memories memories_of(const topology::Picture& picture) {
    const Error unrelated{
        ErrorCode::not_found, "it is not monitoring this instance's master", {}, {}, "WATCHES_NOTHING"};
    Memories memories;
    for (const topology::SentinelPicture& sentinel : picture.sentinels)
        memories.push_back(!sentinel.master ? fail(sentinel.error.value_or(unrelated))
                           : sentinel.master->memory
                               ? Result<redis::SentinelMemory>(*sentinel.master->memory)
                               : fail(ErrorCode::server, "it refuses SENTINEL REPLICAS or SENTINEL SENTINELS"));
    return memories;
}

// The live master of another system that this Sentinel watches; empty when it watches ours, or nobody's.
std::string foreign_master(const redis::SentinelView& view, const fleet::Node& sentinel,
                           const fleet::Instance& instance, const topology::Picture& picture,
                           const topology::Council& council) {
    std::string foreign;
    const topology::NodePicture* ours = picture.node(council.master);
    for (const redis::SentinelMaster& master : view.masters) {
        if (!master.port || redis::has_flag(master.flags, "s_down") || redis::has_flag(master.flags, "disconnected"))
            continue;
        const net::HostPort address = as_we_see(master.host, master.port, sentinel);
        foreign = net::to_string(address);
        for (size_t i = 0; i < instance.nodes.size(); i++) {
            if (!known_as(instance.nodes[i], address)) continue;
            const topology::NodePicture& node = picture.nodes[i];
            if (!node.is_master() || !ours || !ours->view || topology::related_histories(*node.view, *ours->view))
                return {};
        }
    }
    return foreign;
}

// Plain hosts: what the Sentinels of the instance's master remember and nobody named. Those that answer, each process
// once, are added. One that watches another master remembers that one's Sentinels, and they are not ours.
// Nor is one that nobody named and that watches another system's master; it is added to `owners`.
bool add_remembered(Context& context, fleet::Instance& instance, topology::Picture& picture, AddressOwners& owners) {
    const Memories memories = memories_of(picture);
    const topology::Council council = topology::compare(instance, picture, memories, owners.other_than(instance));
    std::vector<fleet::Node> nodes, sentinels;
    const auto add = [](std::vector<fleet::Node>& to, const std::vector<fleet::Node>& known,
                        const redis::Remembered& told, const fleet::Node& speaker, fleet::NodeKind kind) {
        if (told.host.empty() || !told.port || *told.port == 0) return;
        const net::HostPort address = as_we_see(told.host, told.port, speaker);
        if (!any_known_as(known, address) && !any_known_as(to, address)) to.push_back(fleet::host_node(address, kind));
    };
    for (size_t i = 0; i < memories.size(); i++) {
        if (!memories[i] || !council.members[i].on_master) continue;
        const fleet::Node& speaker = instance.sentinels[i];
        for (const redis::Remembered& told : memories[i]->sentinels)
            add(sentinels, instance.sentinels, told, speaker, fleet::NodeKind::sentinel);
        for (const redis::Remembered& told : memories[i]->replicas)
            add(nodes, instance.nodes, told, speaker, fleet::NodeKind::redis);
    }
    if (nodes.empty() && sentinels.empty()) return false;

    Views views = topology::reported_views(picture);
    std::set<std::string> run_ids;
    for (const auto& view : views.nodes)
        if (view) run_ids.insert(view->run_id);
    for (const auto& view : views.sentinels)
        if (view) run_ids.insert(view->run_id);
    std::vector<fleet::Instance> asked(1);
    asked.front().nodes = std::move(nodes);
    asked.front().sentinels = std::move(sentinels);
    std::vector<Views> answers(1);
    ask_views(context, asked, answers);
    bool added = false;
    const auto keep = [&](auto& answered, std::vector<fleet::Node>& from, auto& all, std::vector<fleet::Node>& to) {
        for (size_t i = 0; i < answered.size(); i++) {
            if (!answered[i] || !run_ids.insert(answered[i]->run_id).second) continue;
            all.push_back(std::move(answered[i]));
            to.push_back(std::move(from[i]));
            added = true;
        }
    };
    for (size_t i = 0; i < answers.front().sentinels.size(); i++) {
        Result<redis::SentinelView>& view = answers.front().sentinels[i];
        if (!view) continue;
        const fleet::Node& node = asked.front().sentinels[i];
        const std::string foreign = foreign_master(*view, node, instance, picture, council);
        if (foreign.empty()) continue;
        owners.add_foreign(node.address, fmt::format("a Sentinel of {}", foreign));
        view = fail(ErrorCode::not_found, "it belongs to another instance");
    }
    keep(answers.front().nodes, asked.front().nodes, views.nodes, instance.nodes);
    keep(answers.front().sentinels, asked.front().sentinels, views.sentinels, instance.sentinels);
    if (added) picture = picture_of(context, instance, views);
    return added;
}

// A short name ("redis-2") is another pod in every namespace.
bool is_whole(const std::string& host, const std::string& ns) {
    return !topology::is_host_name(host) || (host + ".").find("." + ns + ".") != std::string::npos;
}

Views unasked(const fleet::Instance& instance) {
    const Error why{ErrorCode::not_found, "it was not queried", {}, {}, {}};
    Views views;
    views.nodes.assign(instance.nodes.size(), fail(why));
    views.sentinels.assign(instance.sentinels.size(), fail(why));
    return views;
}

}  // namespace

AddressOwners::AddressOwners(const Look& seen) {
    const fleet::Inventory& inventory = seen.found.inventory;
    for (size_t i = 0; i < seen.pictures.size(); i++)
        add(inventory.instances[i], topology::reported_views(seen.pictures[i]));
    for (const fleet::Instance& instance : inventory.unselected) add(instance, unasked(instance));
}

void AddressOwners::add(const fleet::Instance& instance, const Views& views) {
    Owner owner{instance.full_name(),
                instance.ns,
                {},
                {},
                {instance, views},
                topology::AddressBook::of_sentinels(instance, views)};
    for (const fleet::Node& node : instance.nodes) owner.nodes.push_back(node.name);
    for (const fleet::Node& node : instance.sentinels) owner.sentinels.push_back(node.name);
    owners_.push_back(std::move(owner));
}

void AddressOwners::add_foreign(const net::HostPort& address, std::string description) {
    foreign_[net::to_string(address)] = std::move(description);
}

topology::Whose AddressOwners::other_than(const fleet::Instance& own) const {
    return [this, own_name = own.full_name()](const std::string& host, int64_t port) -> std::string {
        const auto foreign = foreign_.find(net::to_string({host, static_cast<uint16_t>(port)}));
        if (foreign != foreign_.end()) return foreign->second;
        if (topology::is_loopback(host)) return {};
        const fleet::Node nobody;
        for (const Owner& one : owners_) {
            if (one.name == own_name || !is_whole(host, one.ns)) continue;
            if (const auto node = one.node_book.find(host, port, nobody)) return one.name + "/" + one.nodes[*node];
            if (const auto node = one.sentinel_book.find(host, port, nobody))
                return one.name + "/" + one.sentinels[*node];
        }
        return {};
    };
}

void add_stray_members(Context& context, fleet::Instance& instance, topology::Picture& picture, AddressOwners& owners) {
    constexpr int rounds = 3;  // an added Sentinel can list further ones
    for (int i = 0; i < rounds && !context.in_kubernetes(); i++)
        if (!add_remembered(context, instance, picture, owners)) break;
}

void compare_sentinels(failover::Facts& facts, const AddressOwners& owners) {
    const topology::Picture& picture = facts.picture;
    topology::Refusals refusals;
    for (size_t i = 0; i < facts.nodes.size(); i++)
        if (std::string why = failover::why_no_orders(facts.nodes[i]); !why.empty())
            refusals.emplace(picture.nodes[i].name, std::move(why));
    const topology::Whose whose = owners.other_than(facts.instance);
    facts.council = topology::compare(facts.instance, picture, memories_of(picture), whose, refusals);

    std::vector<Finding>& findings = facts.sentinel_findings;
    findings = topology::find_about_council(facts.instance, picture, facts.council, whose);
    // Those of `status` about single Sentinels.
    for (const Finding& finding : picture.findings) {
        const auto is_same = [&](const Finding& other) {
            return other.code == finding.code && other.node == finding.node;
        };
        if (std::ranges::count(picture.sentinels, finding.node, &topology::SentinelPicture::name) > 0 &&
            std::ranges::none_of(findings, is_same))
            findings.push_back(finding);
    }
    critical_first(findings);
}

}  // namespace redisctl::observe
