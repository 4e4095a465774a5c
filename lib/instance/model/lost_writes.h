// What the replacement or the restart of a master has cost. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::model {

// On the master Services, which `status` reads anyway. Its value is that of lost_writes_text().
inline constexpr const char* lost_writes_annotation = "redisctl.io/lost-writes";

struct LostWrites {
    // In the order in which later evidence overrules earlier.
    enum class Verdict : uint8_t {
        unconfirmed,  // nothing proves that the new master has the old one's last writes
        kept,         // the new master has every write that is known
        lost,
        reverted,  // a restart has undone a failover, and `from` has copied the data of `to`
    };

    int64_t at = 0;  // when the old master failed, in seconds since the epoch; it identifies the event
    std::string from, to;
    Verdict verdict = Verdict::lost;
    // Lower bounds; 0 if unknown.
    int64_t bytes = 0, keys = 0, writes = 0;
    int64_t since = 0;  // of a reverted failover: its time

    bool is_loss() const { return verdict >= Verdict::lost; }
    bool operator==(const LostWrites&) const = default;
};

// Adds an event, or further evidence on one. Of too many events, the oldest is dropped.
void add_evidence(std::vector<LostWrites>& events, const LostWrites& evidence);

// "version 1", and a line "TIME FROM TO VERDICT BYTES KEYS WRITES [SINCE]" for each event. Empty without events.
std::string lost_writes_text(const std::vector<LostWrites>& events);
// Skips the lines that it cannot read.
std::vector<LostWrites> parse_lost_writes(std::string_view text);

// A sentence for the guard's log and for `status`.
std::string describe(const LostWrites& event);

}  // namespace redisctl::model
