#include "model/graph.h"

#include "fleet/relay_port.h"

#include <algorithm>
#include <string>
#include <unordered_map>

namespace redisctl::model {

namespace {

using redis::Role;

bool is(const Result<redis::NodeView>& view, Role role) {
    return view && view->role == role;
}

// The master lists such a replica under the relay's address.
bool has_replica_behind_relay(const InstanceState& state, const AddressBook& book, size_t master) {
    return std::ranges::any_of(state.nodes, [&](const NodeState& node) {
        if (!is(node.view, Role::replica) || node.view->link_up != true) return false;
        const auto port = node.view->master_port.value_or(0);
        return fleet::is_relay_port(port) && book.find(node.view->master_host, port, node) == master;
    });
}

// Nodes with a replica line that none of our nodes' addresses explains, by replication id.
std::unordered_map<std::string, std::vector<size_t>> nodes_with_strangers(const InstanceState& state,
                                                                          const AddressBook& book) {
    std::unordered_map<std::string, std::vector<size_t>> out;
    for (size_t i = 0; i < state.nodes.size(); i++) {
        if (!state.nodes[i].view || book.first_of(i) != i || state.nodes[i].view->replid.empty()) continue;
        const auto unknown_lines = std::ranges::count_if(state.nodes[i].view->replicas, [&](const auto& line) {
            return !book.find(line.host, line.port, state.nodes[i]);
        });
        if (unknown_lines == 0 || (unknown_lines == 1 && has_replica_behind_relay(state, book, i))) continue;
        out[state.nodes[i].view->replid].push_back(i);
    }
    return out;
}

class Resolver {
  public:
    Resolver(const InstanceState& state, const AddressBook& book) : state_(state), book_(book) {}

    std::optional<size_t> master_of(size_t i) {
        const auto& view = state_.nodes[i].view;
        if (!is(view, Role::replica) || view->master_host.empty() || !view->master_port) return std::nullopt;
        if (auto found = book_.find(view->master_host, *view->master_port, state_.nodes[i])) {
            const bool is_doubtful = view->link_up == true && !state_.nodes[*found].view;
            return is_doubtful ? master_receiving_acks(i).value_or(*found) : found;
        }
        return view->link_up == true ? by_history(i) : std::nullopt;
    }

  private:
    // A replica's connection through a Service stays with the pod that was selected when it connected. After the
    // selector has changed, its real master is the one that still receives its acknowledgements.
    std::optional<size_t> master_receiving_acks(size_t i) const {
        constexpr int64_t longest_silence_seconds = 1;
        for (size_t master = 0; master < state_.nodes.size(); master++) {
            const NodeState& node = state_.nodes[master];
            if (!is(node.view, Role::master) || node.view->replid != state_.nodes[i].view->replid) continue;
            for (const redis::AttachedReplica& line : node.view->replicas) {
                const bool has_recent_ack = line.lag_seconds && line.lag_seconds <= longest_silence_seconds;
                if (line.state != "online" || !has_recent_ack) continue;
                if (book_.find(line.host, line.port, node) == i) return master;
            }
        }
        return std::nullopt;
    }

    std::optional<size_t> by_history(size_t i) {
        if (!strangers_) strangers_ = nodes_with_strangers(state_, book_);
        const auto& view = *state_.nodes[i].view;
        auto it = strangers_->find(view.replid);
        if (it == strangers_->end()) return std::nullopt;
        std::vector<size_t> all, same_port;
        for (auto candidate : it->second) {
            // A node that follows the same address is a sibling, even if it has replicas of its own.
            const redis::NodeView& other = *state_.nodes[candidate].view;
            if (other.master_host == view.master_host && other.master_port == view.master_port) continue;
            if (candidate == book_.first_of(i)) continue;
            all.push_back(candidate);
            if (state_.nodes[candidate].view->tcp_port == view.master_port ||
                state_.nodes[candidate].address.port == *view.master_port)
                same_port.push_back(candidate);
        }
        if (all.size() == 1) return all.front();
        return same_port.size() == 1 ? std::optional(same_port.front()) : std::nullopt;
    }

    const InstanceState& state_;
    const AddressBook& book_;
    std::optional<std::unordered_map<std::string, std::vector<size_t>>> strangers_;
};

}  // namespace

std::optional<size_t> Graph::top(size_t i, const InstanceState& state) const {
    if (end[i].kind != ChainEnd::node || !is(state.nodes[end[i].last].view, Role::master)) return std::nullopt;
    return end[i].last;
}

Graph make_graph(const InstanceState& state, const AddressBook& book) {
    Graph graph;
    size_t count = state.nodes.size();
    Resolver resolver(state, book);
    for (size_t i = 0; i < count; i++) {
        graph.master.push_back(resolver.master_of(i));
        graph.first.push_back(book.first_of(i));
    }

    enum class Mark { fresh, on_path, done };
    std::vector<Mark> mark(count, Mark::fresh);
    graph.end.resize(count);
    for (size_t start = 0; start < count; start++) {
        std::vector<size_t> path;
        size_t at = start;
        while (mark[at] == Mark::fresh && graph.master[at]) {
            mark[at] = Mark::on_path;
            path.push_back(at);
            at = *graph.master[at];
        }
        ChainEnd end;
        if (mark[at] == Mark::on_path) {
            end = {ChainEnd::loop, at};
            graph.loops.emplace_back(std::ranges::find(path, at), path.end());
        } else if (mark[at] == Mark::done) {
            end = graph.end[at];
        } else {
            bool replica = is(state.nodes[at].view, Role::replica);
            bool says = replica && !state.nodes[at].view->master_host.empty();
            end = {!replica ? ChainEnd::node : says ? ChainEnd::outside : ChainEnd::unknown, at};
            path.push_back(at);
        }
        for (auto i : path) {
            graph.end[i] = end;
            mark[i] = Mark::done;
        }
    }
    return graph;
}

std::vector<size_t> claimed_masters(const InstanceState& state, const Graph& graph) {
    std::vector<size_t> out;
    for (size_t i = 0; i < state.nodes.size(); i++)
        if (graph.first[i] == i && state.nodes[i].is_master()) out.push_back(i);
    return out;
}

}  // namespace redisctl::model
