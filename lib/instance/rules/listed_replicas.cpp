#include "rules/listed_replicas.h"

#include "base/text.h"
#include "model/addresses.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

namespace redisctl::rules {

namespace {

// The replicas of one node, compared with the nodes of the instance.
struct ReplicaEntries {
    std::set<size_t> identified;          // nodes
    std::vector<std::string> misleading;  // addresses that lead to the master itself, or to another entry's replica
    std::vector<std::string> outside;     // addresses of no node
};

ReplicaEntries classify_entries(const InstanceState& state, const model::AddressBook& book, size_t master) {
    const NodeState& lister = state.nodes[master];
    ReplicaEntries entries;
    std::set<size_t> acknowledging;
    for (const redis::AttachedReplica& line : lister.view->replicas) {
        const bool is_backup = line.port == 0;
        if (is_backup) continue;
        const std::optional<size_t> node = book.find(line.host, line.port, lister);
        const std::string address = printable(model::reported_address(line.host, line.port));
        // One replica has a second entry after a reconnect and in a dual-channel sync, but acknowledges on only one.
        const bool acknowledges = line.lag_seconds.value_or(2) <= 1;
        if (!node)
            entries.outside.push_back(address);
        else if (*node == master || (acknowledges && !acknowledging.insert(*node).second))
            entries.misleading.push_back(address);
        else
            entries.identified.insert(*node);
    }
    return entries;
}

// The nodes that the master may list under an address that is not theirs, as behind NAT or a service mesh.
size_t count_unlisted_followers(const InstanceState& state, const model::Graph& graph, size_t master,
                                const ReplicaEntries& entries) {
    size_t count = state.unselected.size();
    for (size_t i = 0; i < state.nodes.size(); i++) {
        if (graph.first[i] != i || entries.identified.contains(i)) continue;
        const bool is_unread_pod = !state.nodes[i].view && !state.nodes[i].pod.empty();
        if (graph.master[i] == master || is_unread_pod) count++;
    }
    return count;
}

void report_entries(Findings& out, const InstanceState& state, const NodeState& master, const ReplicaEntries& entries,
                    bool all_have_rows) {
    const bool is_host = master.pod.empty();
    // Sentinels connect to the listed address, and would make the master a replica of itself.
    const bool misleads_sentinels = is_host && master.is_master() && !state.sentinels.empty();
    if (!entries.misleading.empty() && (!all_have_rows || misleads_sentinels))
        out.add(is_host ? Severity::warning : Severity::info, "REPLICA_UNIDENTIFIED", master.name,
                fmt::format("{} lists a replica at {}, but that address leads to another server, as it does behind NAT",
                            master.name, some_of(entries.misleading)),
                "set replica-announce-ip and replica-announce-port on the replica to an address that leads to it");
    if (entries.outside.empty() || all_have_rows) return;
    // A replica in another cluster is usually intended.
    out.add(state.strangers.empty() ? Severity::info : Severity::warning, "REPLICA_UNIDENTIFIED", master.name,
            fmt::format("{} lists a replica at {}, which is not a node of this instance", master.name,
                        some_of(entries.outside)),
            out.command("info", "replication", "--node", master.name));
}

}  // namespace

void find_about_listed_replicas(Findings& out, const InstanceState& state, const model::Graph& graph) {
    const model::AddressBook book(state);
    for (size_t i = 0; i < state.nodes.size(); i++) {
        if (!state.nodes[i].view || graph.first[i] != i) continue;
        const ReplicaEntries entries = classify_entries(state, book, i);
        const size_t unidentified = entries.misleading.size() + entries.outside.size();
        if (unidentified == 0) continue;
        const bool all_have_rows = unidentified <= count_unlisted_followers(state, graph, i, entries);
        report_entries(out, state, state.nodes[i], entries, all_have_rows);
    }
}

}  // namespace redisctl::rules
