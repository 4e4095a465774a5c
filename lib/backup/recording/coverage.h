// Establishes up to which time a recording is complete. Silence on the replication stream can mean an idle source or a
// stalled one, so the source is asked for its offset.
#pragma once

#include "backup/recording/recording.h"
#include "base/result.h"
#include "base/time.h"
#include "fleet/fleet.h"
#include "fleet/node.h"
#include "redis/node_view.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace redisctl::backup {

// For one connection to a source. Errors of its methods: conflict (NO_LINK), if the source has lost its master.
class CoverageCheck {
  public:
    // The first three must outlive it. `replid` is that of the stream.
    CoverageCheck(fleet::Fleet& fleet, const fleet::Node& source, Recording& recording, std::string replid)
        : fleet_(fleet), source_(source), recording_(recording), replid_(std::move(replid)) {}

    // Asks only while the recording is behind, or the stream is idle.
    Result<void> poll();
    // Confirms the present time if the recording has everything that the source has.
    Result<void> confirm();

  private:
    // An offset that the source has reported. A recording that reaches it soon afterwards has caught up.
    struct CatchUpTarget {
        int64_t offset;
        Deadline expires;
    };

    Result<redis::NodeView> read_source();
    void check_caught_up();

    fleet::Fleet& fleet_;
    const fleet::Node& source_;
    Recording& recording_;
    const std::string replid_;
    std::optional<CatchUpTarget> catch_up_;
    Deadline next_idle_check_ = Deadline::after(Millis(0));
};

}  // namespace redisctl::backup
