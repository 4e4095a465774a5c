#include "backup/recording/flush_bursts.h"

#include "base/text.h"

#include <algorithm>
#include <set>

namespace redisctl::backup {

namespace {

constexpr int64_t longest_gap_in_burst_seconds = 300;

bool continues_burst(const Flush& earlier, const Flush& later) {
    if (earlier.command != later.command) return false;
    if (later.command == "FLUSHDB" && earlier.database != later.database) return false;
    const int64_t gap = parse_rfc3339(later.time).value_or(0) - parse_rfc3339(earlier.time).value_or(0);
    return gap <= longest_gap_in_burst_seconds;
}

}  // namespace

std::vector<std::vector<Flush>> flush_bursts(const std::vector<Flush>& flushes) {
    std::vector<std::vector<Flush>> bursts;
    for (const Flush& flush : flushes) {
        const auto is_continued = [&](const std::vector<Flush>& burst) { return continues_burst(burst.back(), flush); };
        const auto burst = std::find_if(bursts.rbegin(), bursts.rend(), is_continued);
        if (burst == bursts.rend())
            bursts.push_back({flush});
        else
            burst->push_back(flush);
    }
    return bursts;
}

void thin_out_flushes(std::vector<Flush>& flushes, size_t limit) {
    if (flushes.size() <= limit) return;
    std::set<int64_t> dropped;
    for (const std::vector<Flush>& burst : flush_bursts(flushes)) {
        const Flush* kept = &burst.front();
        for (size_t i = 1; i + 1 < burst.size() && flushes.size() - dropped.size() > limit; i++) {
            // A longer gap would split the burst.
            if (continues_burst(*kept, burst[i + 1]))
                dropped.insert(burst[i].number);
            else
                kept = &burst[i];
        }
    }
    std::erase_if(flushes, [&](const Flush& flush) { return dropped.contains(flush.number); });
    const auto half = static_cast<std::ptrdiff_t>(limit / 2);
    if (flushes.size() > limit) flushes.erase(flushes.begin() + half, flushes.end() - half);
}

}  // namespace redisctl::backup
