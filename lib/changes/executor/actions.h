// How each action of a plan is done. Errors with the reason UNCERTAIN: it may have been done, and who knows does not
// answer; then nothing may be undone behind its back.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace redisctl::changes {

inline constexpr std::string_view uncertain = "UNCERTAIN";

// What is measured on the way.
struct Readings {
    std::optional<TimePoint> window_opened;  // the fence or FAILOVER was sent
    std::optional<TimePoint> first_write;    // the new master acknowledged a write
    std::optional<TimePoint> last_blocked;   // the last moment at which writes were known to be blocked
    std::optional<int64_t> final_offset;     // the old master's, read after the fence, twice the same
    bool fenced_at_reading = false;
    std::vector<DivergentWrites> saved;  // what losers of a split had of their own
};

// A connection that broke says how (CLOSED, TLS); unreachable and nothing else: there was none to send anything by.
bool may_have_arrived(const Error& error);

Result<void> perform(InstanceClient& world, const Action& action, Readings& readings);

// FAILOVER TO + GETACK, supervised until it ends one way or the other. Errors: server (the server refused or gave up:
// the old master is master as before), UNCERTAIN.
Result<void> hand_over(InstanceClient& world, const HandOver& over, Readings& readings);

// SENTINEL FAILOVER, watched until the replica is the master or the Sentinel has given up; where writes are refused
// meanwhile for as long as that may be, then the Sentinel is told to forget it. Errors: server, timeout (it refused,
// gave up or was told to, and nobody was promoted), UNCERTAIN (another replica was promoted). Before an undo,
// promotion.h decides whether the target can still be promoted.
Result<void> sentinel_failover(InstanceClient& world, const SentinelFailover& failover, Readings& readings);

// Errors: forbidden, server (one does not take it, and all must), conflict (one names a third node), timeout.
Result<void> tell_sentinels(InstanceClient& world, TellSentinels tell);

// Errors: conflict (the replica was promoted all the same), UNCERTAIN.
Result<void> take_back(InstanceClient& world, const TakeBack& back);

}  // namespace redisctl::changes
