// The last failover away from a chart's initial master, as the master Services record it. After a restart has undone
// that failover, no server shows that it ever happened. Pure.
#pragma once

#include "model/instance_state.h"
#include "model/lost_writes.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace redisctl::model {

inline constexpr const char* promotion_annotation = "redisctl.io/promotion";

struct PromotionRecord {
    std::string pod;
    int64_t at = 0;      // in seconds since the epoch
    std::string replid;  // that the promotion began

    bool operator==(const PromotionRecord&) const = default;
};

// "version 1", and the line "POD TIME REPLID".
std::string promotion_text(const PromotionRecord& record);
std::optional<PromotionRecord> parse_promotion(std::string_view text);

// The newest one on the Services.
std::optional<PromotionRecord> recorded_promotion(const InstanceState& state);

// What was lost when `promoted` became a replica of `master` without a failover; nullopt if it has not, or if the
// master provably had all its writes.
std::optional<LostWrites> reverted_promotion(const PromotionRecord& record, const NodeState& promoted,
                                             const NodeState& master);

// The same for the recorded promotion, if the initial master has the role again.
std::optional<LostWrites> reverted_promotion(const InstanceState& state);

}  // namespace redisctl::model
