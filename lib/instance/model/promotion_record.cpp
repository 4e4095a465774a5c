#include "model/promotion_record.h"

#include "base/text.h"
#include "model/home.h"
#include "model/surviving_data.h"
#include "redis/statistics.h"

#include <fmt/core.h>

#include <vector>

namespace redisctl::model {

namespace {

constexpr std::string_view promotion_version = "version 1";

}  // namespace

std::string promotion_text(const PromotionRecord& record) {
    return fmt::format("{}\n{} {} {}", promotion_version, record.pod, rfc3339(record.at), record.replid);
}

std::optional<PromotionRecord> parse_promotion(std::string_view text) {
    const std::vector<std::string_view> lines = split(text, '\n');
    if (lines.size() < 2 || lines[0] != promotion_version) return std::nullopt;
    const std::vector<std::string_view> words = split(lines[1], ' ');
    const std::optional<int64_t> at = words.size() >= 3 ? parse_rfc3339(words[1]) : std::nullopt;
    if (!at) return std::nullopt;
    return PromotionRecord{std::string(words[0]), *at, std::string(words[2])};
}

std::optional<PromotionRecord> recorded_promotion(const InstanceState& state) {
    std::optional<PromotionRecord> newest;
    for (const kube::Service& service : state.services) {
        const auto annotation = service.meta.annotations.find(promotion_annotation);
        if (annotation == service.meta.annotations.end()) continue;
        const std::optional<PromotionRecord> record = parse_promotion(annotation->second);
        if (record && (!newest || record->at > newest->at)) newest = record;
    }
    return newest;
}

std::optional<LostWrites> reverted_promotion(const PromotionRecord& record, const NodeState& promoted,
                                             const NodeState& master) {
    if (!master.is_master() || !promoted.is_connected_replica()) return std::nullopt;
    const redis::NodeView& view = *master.view;
    if (promoted.view->replid != view.replid) return std::nullopt;

    // A replica that is ahead of its master is refused a partial resync.
    const bool has_replaced_data = redis::info_count(view, "sync_full") != 0;
    const bool has_started_as_master = has_never_replicated(view) || view.replid2.empty();
    const bool continues_history = !view.replid2.empty() && view.replid2 == record.replid;
    if (continues_history && (!has_started_as_master || !has_replaced_data)) return std::nullopt;

    const int64_t now = redis::info_count(view, "server_time_usec").value_or(0) / 1'000'000;
    return LostWrites{.at = std::max(record.at, now - promoted.view->uptime_seconds.value_or(0)),
                      .from = promoted.name,
                      .to = master.name,
                      .verdict = LostWrites::Verdict::reverted,
                      .since = record.at};
}

std::optional<LostWrites> reverted_promotion(const InstanceState& state) {
    const std::optional<PromotionRecord> record = recorded_promotion(state);
    if (!record) return std::nullopt;
    const NodeState* promoted = state.node(record->pod);
    const NodeState* master = state.node(home_pod(state, state.system));
    if (promoted == nullptr || master == nullptr) return std::nullopt;
    return reverted_promotion(*record, *promoted, *master);
}

}  // namespace redisctl::model
