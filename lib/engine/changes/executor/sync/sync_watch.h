// Decides how long to wait for a full resync or a load: for as long as it advances. Does no I/O.
#pragma once

#include "base/error.h"
#include "base/time.h"
#include "redis/info_fields.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace redisctl::changes {

inline constexpr const char* sync_restarts_reason = "SYNC_RESTARTS";

// The default timeouts without progress: for a link to come up, and for a pod to be scheduled and to start.
inline constexpr Millis idle_link_timeout{60'000};
inline constexpr Millis idle_pod_timeout{300'000};

// In the order of a full resync.
enum class SyncPhase : uint8_t { idle, awaiting_rdb, transfer, load, catch_up };

struct SyncProgress {
    SyncPhase phase = SyncPhase::idle;
    int64_t position = 0;   // grows within a phase
    std::string text = {};  // "is loading its data: 1.0 MiB of 4.0 MiB (25 %)"
};

// From the INFO of a node and of its master. The latter may be empty.
SyncProgress read_sync_progress(const redis::InfoFields& node, const redis::InfoFields& master);

class SyncWatch {
  public:
    // The wait expires after `idle_timeout` without progress, and at `end` in any case.
    explicit SyncWatch(Millis idle_timeout, Deadline end = Deadline::never(), TimePoint now = SteadyClock::now())
        : idle_timeout_(idle_timeout), end_(end), advanced_(now) {}

    // For a command with --wait: the user's timeout holds whether or not there is progress.
    static SyncWatch with_timeout(std::optional<Millis> requested, Millis idle_timeout);

    // A node that is not recorded keeps its phase, because a server can be too busy with its data to answer.
    void record(const std::string& node, SyncProgress progress, TimePoint now = SteadyClock::now());

    bool has_expired(TimePoint now = SteadyClock::now()) const;
    // SYNC_RESTARTS, once a node has started over so often that waiting will not help.
    std::optional<Error> failure() const;

    SyncPhase phase_of(const std::string& node) const;
    // Whether any node is in a full resync, or is loading.
    bool is_syncing() const;
    // One clause for each such node.
    std::string describe() const;

  private:
    struct Track {
        SyncProgress latest;
        SyncProgress furthest;  // of the current attempt
        int restarts = 0;
    };

    Millis idle_timeout_;
    Deadline end_;
    TimePoint advanced_;
    std::map<std::string, Track> nodes_;
};

}  // namespace redisctl::changes
