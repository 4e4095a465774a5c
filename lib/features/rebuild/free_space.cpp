#include "rebuild/free_space.h"

#include "base/hint.h"
#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::rebuild {

std::optional<VolumeUsage> parse_volume_usage(std::string_view line) {
    constexpr int64_t kib = 1024;
    constexpr int64_t most_kib = int64_t{1} << 48;  // some network file systems report exbibytes
    std::vector<int64_t> bytes;
    for (const std::string_view word : split(line, ' ')) {
        const std::optional<int64_t> number = parse_int(word);
        if (!number || *number < 0) return std::nullopt;
        bytes.push_back(std::min(*number, most_kib) * kib);
    }
    if (bytes.size() != 3) return std::nullopt;
    return VolumeUsage{bytes[0], bytes[1], bytes[2]};
}

int64_t space_needed(FileAction action, const VolumeUsage& usage, const NodeState* source) {
    if (action == FileAction::repair) return usage.aof;
    if (source == nullptr) return 0;
    // The damaged files may be truncated or outdated, so their size is the last resort.
    const int64_t memory = source->counter("used_memory").value_or(std::max(usage.aof, usage.rdb));
    const int64_t copy = std::min(memory, source->counter("used_memory_dataset").value_or(memory));
    // A replica stores the RDB that it receives, and then writes its AOF beside it.
    const bool writes_aof = usage.aof > 0 || source->counter("aof_enabled") == 1;
    return writes_aof ? 2 * copy : copy;
}

Result<void> check_free_space(const fleet::Node& node, const DataFiles& files, FileAction action,
                              const VolumeUsage& usage, int64_t needed, bool may_discard) {
    const int64_t damaged = usage.aof + usage.rdb;
    const int64_t reclaimed = action == FileAction::discard ? damaged : 0;
    if (usage.available + reclaimed >= needed) return {};

    std::string hint;
    if (action == FileAction::set_aside && may_discard)
        hint += "to delete the damaged files instead of keeping them: " + Hint::again("--discard-files") + "\n";
    if (!files.claim.empty())
        hint += "to enlarge the volume: " + Hint::kubectl("edit pvc", files.claim, "-n", node.ns) + "\n";
    hint += "if the copy is smaller than this estimate: " + Hint::again("--override", free_space_check);
    const auto size = [](int64_t bytes) { return human_bytes(static_cast<uint64_t>(bytes)); };
    return fail(Error{ErrorCode::refused, fmt::format("the volume of {} has no room for a new copy", node.name),
                      fmt::format("the copy needs up to {}; {} is free, and the damaged files take {}", size(needed),
                                  size(usage.available), size(damaged)),
                      std::move(hint), "NO_SPACE"});
}

}  // namespace redisctl::rebuild
