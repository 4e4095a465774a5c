#include "model/foreign_nodes.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::model {

namespace {

using redis::NodeView;
using redis::Role;

// Whether the nodes share a replication history. Also true if either reports none.
bool ever_one(const NodeView& a, const NodeView& b) {
    const auto has = [](const NodeView& view, const std::string& id) {
        return !id.empty() && (view.replid == id || view.replid2 == id);
    };
    return a.replid.empty() || b.replid.empty() || has(b, a.replid) || has(b, a.replid2);
}

class Border {
  public:
    Border(const Answers& answers, const std::vector<Ties>& ties, std::set<std::string> sentinels)
        : answers_(answers), ties_(ties), sentinels_(std::move(sentinels)), evidence_(ties.size()) {
        for (size_t i = 0; i < ties_.size() && sentinels_.empty(); i++)
            if (ties_[i].named && is_master(i)) sentinels_ = ties_[i].watchers;
    }

    std::vector<std::optional<ForeignEvidence>> draw() {
        for (size_t i = 0; i < ties_.size(); i++)
            if (!ties_[i].other_name.empty())
                evidence_[i] = ForeignEvidence{
                    fmt::format("its Sentinels monitor it under the name {}", ties_[i].other_name), true};
            else if (only_others_monitor(i))
                evidence_[i] = ForeignEvidence{"it is monitored only by Sentinels outside this instance", true};
        const std::vector<size_t> ours = core();
        if (ours.empty()) return std::vector<std::optional<ForeignEvidence>>(ties_.size());
        for (size_t i = 0; i < ties_.size(); i++) {
            if (evidence_[i] || !answers_.nodes[i] || ties_[i].named || ties_[i].watched) continue;
            if (shares_history(i, ours)) continue;
            evidence_[i] = ForeignEvidence{"it shares no replication history with the nodes of this instance", false};
        }
        admit_attached_replicas();
        return std::move(evidence_);
    }

  private:
    bool is_master(size_t i) const { return answers_.nodes[i] && answers_.nodes[i]->role == Role::master; }

    // A replica has its master's history only after the first full resync.
    void admit_attached_replicas() {
        for (bool admitted = true; admitted;) {
            admitted = false;
            for (size_t i = 0; i < ties_.size(); i++) {
                std::optional<ForeignEvidence>& evidence = evidence_[i];
                const std::optional<size_t> master = ties_[i].attached_to;
                if (!evidence || evidence->certain || !master || evidence_[*master]) continue;
                evidence.reset();
                admitted = true;
            }
        }
    }

    // A replica that two systems claim is ours if our Sentinels know it. That rule would be fatal for a master.
    bool only_others_monitor(size_t i) const {
        const std::set<std::string>& watchers = ties_[i].watchers;
        return !watchers.empty() && !sentinels_.empty() &&
               std::ranges::find_first_of(watchers, sentinels_) == watchers.end();
    }

    // The reference nodes: the masters that are certainly ours, or else all nodes that are.
    std::vector<size_t> core() const {
        std::vector<size_t> masters, all;
        for (size_t i = 0; i < ties_.size(); i++) {
            if (evidence_[i] || !answers_.nodes[i] || (!ties_[i].named && !ties_[i].watched)) continue;
            all.push_back(i);
            if (is_master(i)) masters.push_back(i);
        }
        return masters.empty() ? all : masters;
    }

    bool shares_history(size_t i, const std::vector<size_t>& ours) const {
        // A replica that has never replicated has no history to judge its master by.
        const auto is_new_replica = [&](size_t one) {
            const NodeView& view = *answers_.nodes[one];
            return view.role == Role::replica && view.link_up == false && !view.link_down_seconds &&
                   view.applied_offset <= 1;
        };
        return std::ranges::all_of(ours, is_new_replica) || std::ranges::any_of(ours, [&](size_t one) {
                   return ever_one(*answers_.nodes[i], *answers_.nodes[one]);
               });
    }

    const Answers& answers_;
    const std::vector<Ties>& ties_;
    std::set<std::string> sentinels_;
    std::vector<std::optional<ForeignEvidence>> evidence_;
};

}  // namespace

std::vector<std::optional<ForeignEvidence>> find_foreign_nodes(const Answers& answers, const std::vector<Ties>& ties,
                                                               std::set<std::string> sentinels) {
    return Border(answers, ties, std::move(sentinels)).draw();
}

bool one_system(const Answers& answers) {
    const NodeView *first = nullptr, *master = nullptr;
    for (const Result<NodeView>& view : answers.nodes) {
        if (!view) continue;
        if (first == nullptr) first = &*view;
        if (!ever_one(*first, *view)) return false;
        if (view->role != Role::master) continue;
        if (master != nullptr && master->run_id != view->run_id) return false;
        master = &*view;
    }
    return true;
}

}  // namespace redisctl::model
