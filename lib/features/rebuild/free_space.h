// Whether a volume has room for a rebuild. Without it, the replica would request one full resync after another. Pure.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "rebuild/data_files.h"

#include <cstdint>
#include <optional>
#include <string_view>

namespace redisctl::rebuild {

inline constexpr std::string_view free_space_check = "free-space";

// In bytes.
struct VolumeUsage {
    int64_t available = 0, aof = 0, rdb = 0;
};

// Reads the last line of a measuring_container(); nullopt if it could not measure.
std::optional<VolumeUsage> parse_volume_usage(std::string_view line);

// An estimate on the safe side, because Redis does not report the size of its next RDB. `source`: nullptr if none.
int64_t space_needed(FileAction action, const VolumeUsage& usage, const NodeState* source);

// `may_discard`: another node is known to have the data. Errors: refused (NO_SPACE), with the ways forward.
Result<void> check_free_space(const fleet::Node& node, const DataFiles& files, FileAction action,
                              const VolumeUsage& usage, int64_t needed, bool may_discard);

}  // namespace redisctl::rebuild
