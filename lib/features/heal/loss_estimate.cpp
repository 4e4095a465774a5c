#include "heal/loss_estimate.h"

#include "changes/executor/divergent_writes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

namespace redisctl::heal {

namespace {

std::string most_frequent(const std::map<std::string, int64_t>& counts) {
    constexpr size_t max_shown = 5;
    std::vector<std::pair<int64_t, std::string>> sorted;
    for (const auto& [name, count] : counts) sorted.emplace_back(-count, name);
    std::sort(sorted.begin(), sorted.end());
    std::vector<std::string> parts;
    for (size_t i = 0; i < std::min(max_shown, sorted.size()); i++)
        parts.push_back(fmt::format("{} {}", -sorted[i].first, sorted[i].second));
    if (sorted.size() > max_shown) parts.push_back("…");
    return fmt::format("{}", fmt::join(parts, ", "));
}

std::string loss_text(const DivergentWrites& one) {
    if (!one.bytes)
        return fmt::format("cannot determine which of this node's writes are missing on {}: {}", one.versus,
                           one.reason);
    if (*one.bytes == 0 || one.writes == 0) return fmt::format("{} has all of this node's writes", one.versus);
    if (!one.writes)
        return fmt::format("{} is missing {} bytes of this node's writes, and those writes cannot be read: {}",
                           one.versus, *one.bytes, one.reason);
    return fmt::format("{} is missing {} ({} bytes): {}; keys: {}", one.versus, amount_of(one), *one.bytes,
                       most_frequent(one.commands), most_frequent(one.prefixes));
}

}  // namespace

std::vector<Score> master_histories(const InstanceState& state, const Diagnosis& diagnosis) {
    const std::vector<std::string> masters = state.masters.claimed;
    std::vector<Score> scores;
    if (masters.size() < 2) return scores;
    for (const std::string& master : masters) {
        const redis::NodeView& view = *state.view_of(master);
        Score score{master, true, view.master_offset.value_or(0), "", {}};
        score.reasons.push_back(
            fmt::format("replication ID {}, offset {}", view.replid.substr(0, 8), view.master_offset.value_or(0)));
        std::vector<std::string> keys;
        for (const auto& [db, count] : redis::keys_by_database(state.node(master)->info))
            keys.push_back(fmt::format("{} keys in {}", count, db));
        score.reasons.push_back(keys.empty() ? "no keys" : fmt::format("{}", fmt::join(keys, ", ")));
        score.reasons.push_back(fmt::format("{} replicas", view.connected_replicas.value_or(0)));
        for (const DivergentWrites& one : diagnosis.compared)
            if (one.node == master) score.reasons.push_back(loss_text(one));
        score.why = fmt::format("{}", fmt::join(score.reasons, "; "));
        scores.push_back(std::move(score));
    }
    return scores;
}

void estimate_loss(Plan& plan) {
    plan.loss_bound = 0;
    std::vector<std::string> parts;
    for (const DivergentWrites& one : plan.unshared) {
        if (one.writes == 0) continue;
        parts.push_back(one.writes
                            ? fmt::format("{} has {} that {} does not have", one.node, amount_of(one), one.versus)
                        : one.bytes ? fmt::format("{} has {} bytes that {} does not have ({})", one.node, *one.bytes,
                                                  one.versus, one.reason)
                                    : fmt::format("cannot determine which writes on {} are missing on {} ({})",
                                                  one.node, one.versus, one.reason));
        if (!one.bytes)
            plan.loss_bound.reset();
        else if (plan.loss_bound)
            *plan.loss_bound += *one.bytes;
    }
    plan.loss_reason = fmt::format("{}", fmt::join(parts, "; "));
    if (!plan.loss_bound) plan.mode = Mode::emergency;
}

}  // namespace redisctl::heal
