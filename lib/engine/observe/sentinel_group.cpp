#include "observe/sentinel_group.h"

#include "fleet/finder.h"
#include "model/addresses.h"
#include "model/join.h"
#include "model/lag.h"
#include "observe/members/reported_nodes.h"
#include "redis/sentinel_memory.h"
#include "rules/evaluate.h"
#include "rules/findings.h"
#include "session/views.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>

namespace redisctl::observe {

namespace {

// The address of another instance's running master that this Sentinel monitors. Empty if it monitors ours, or none.
std::string foreign_master(const SentinelState& sentinel, const InstanceState& state) {
    std::string foreign;
    const NodeState* ours = state.node(state.masters.expected);
    for (const redis::SentinelMaster& master : sentinel.view->masters) {
        if (!master.port || redis::is_unreachable(master)) continue;
        const net::HostPort address = as_we_see(master.host, master.port, sentinel);
        foreign = net::to_string(address);
        for (const NodeState& node : state.nodes) {
            if (!known_as(node, address)) continue;
            if (!node.is_master() || !ours || !ours->view || model::related_histories(*node.view, *ours->view))
                return {};
        }
    }
    return foreign;
}

// A Sentinel that monitors another master lists that master's processes, so its lists do not count.
fleet::Instance listed_only_by_sentinels(const InstanceState& state, fleet::KnownHosts& hosts) {
    fleet::Instance listed;
    const auto add = [&](const redis::Remembered& entry, const SentinelState& source, fleet::NodeKind kind) {
        if (entry.host.empty() || entry.port.value_or(0) == 0) return;
        const net::HostPort address = as_we_see(entry.host, entry.port, source);
        hosts.add_reported(address, source);
        const auto has_address = [&](const fleet::Node* node) { return known_as(*node, address); };
        std::vector<fleet::Node>& nodes = kind == fleet::NodeKind::redis ? listed.nodes : listed.sentinels;
        if (std::ranges::none_of(state.processes(), has_address) && !any_known_as(nodes, address))
            nodes.push_back(fleet::host_node(address, kind));
    };
    for (const SentinelState& sentinel : state.sentinels) {
        if (!sentinel.group.on_master) continue;
        for (const auto& entry : sentinel.group.sentinels) add(entry.reported, sentinel, fleet::NodeKind::sentinel);
        for (const auto& entry : sentinel.group.replicas) add(entry.reported, sentinel, fleet::NodeKind::redis);
    }
    return listed;
}

// Adds each listed process that responds. A Sentinel of another instance's master is added to `owners` instead.
bool add_remembered(Context& context, InstanceState& state, AddressOwners& owners) {
    model::compare_sentinels(state, owners.other_than(state));
    std::vector<fleet::Instance> listed{listed_only_by_sentinels(state, context.known_hosts())};
    if (listed.front().nodes.empty() && listed.front().sentinels.empty()) return false;
    std::vector<Views> views(1);
    ask_views(context, listed, views);
    const InstanceState strays = model::with_views(listed.front(), views.front());

    std::set<std::string> run_ids;
    const auto is_new = [&](const auto& process) {
        return process.view && run_ids.insert(process.view->run_id).second;
    };
    std::ranges::for_each(state.nodes, is_new);
    std::ranges::for_each(state.sentinels, is_new);
    const size_t known = run_ids.size();
    for (const SentinelState& sentinel : strays.sentinels) {
        if (!sentinel.view) continue;
        if (const std::string foreign = foreign_master(sentinel, state); !foreign.empty())
            owners.add_foreign(sentinel.address, fmt::format("a Sentinel of {}", foreign));
        else if (is_new(sentinel))
            state.sentinels.push_back(sentinel);
    }
    std::ranges::copy_if(strays.nodes, std::back_inserter(state.nodes), is_new);
    if (run_ids.size() == known) return false;
    state = rules::evaluate(std::move(state), {}, context.globals().system);
    return true;
}

// A short name ("redis-2") is another pod in every namespace.
bool is_whole(const std::string& host, const std::string& ns) {
    return !model::is_host_name(host) || (host + ".").find("." + ns + ".") != std::string::npos;
}

}  // namespace

AddressOwners::AddressOwners(const Observation& seen) {
    for (const InstanceState& state : seen.instances) add(state);
    for (const fleet::Instance& instance : seen.found.inventory.unselected) add(InstanceState(instance));
}

void AddressOwners::add(const InstanceState& state) {
    Owner owner{state.full_name(),
                state.ns,
                state.names(),
                {},
                model::AddressBook(state),
                model::AddressBook::of_sentinels(state)};
    for (const SentinelState& node : state.sentinels) owner.sentinels.push_back(node.name);
    owners_.push_back(std::move(owner));
}

void AddressOwners::add_foreign(const net::HostPort& address, std::string description) {
    foreign_[net::to_string(address)] = std::move(description);
}

model::OwnerOf AddressOwners::other_than(const InstanceState& own) const {
    return [this, own_name = own.full_name()](const std::string& host, int64_t port) -> std::string {
        const auto foreign = foreign_.find(net::to_string({host, static_cast<uint16_t>(port)}));
        if (foreign != foreign_.end()) return foreign->second;
        if (model::is_loopback(host)) return {};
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

void add_stray_members(Context& context, InstanceState& state, AddressOwners& owners) {
    constexpr int rounds = 3;  // an added Sentinel can list further ones
    for (int i = 0; i < rounds && !context.in_kubernetes(); i++)
        if (!add_remembered(context, state, owners)) break;
}

void judge_sentinel_group(InstanceState& state, const AddressOwners& owners) {
    const model::OwnerOf whose = owners.other_than(state);
    model::compare_sentinels(state, whose);

    std::vector<Finding>& findings = state.sentinel_group.findings;
    findings = rules::find_about_sentinel_group(state, whose);
    // Adds the findings of `status` about single Sentinels.
    for (const Finding& finding : state.findings) {
        const auto is_same = [&](const Finding& other) {
            return other.code == finding.code && other.node == finding.node;
        };
        if (state.sentinel(finding.node) != nullptr && std::ranges::none_of(findings, is_same))
            findings.push_back(finding);
    }
    critical_first(findings);
}

}  // namespace redisctl::observe
