// Establishes up to which time a recording is complete. Silence on the replication stream can mean an idle source or a
// stalled one, so the source is asked for its offset.
#pragma once

#include "backup/recording/recording.h"
#include "base/result.h"
#include "base/time.h"
#include "fleet/node.h"
#include "redis/node_view.h"
#include "session/context.h"

#include <cstdint>
#include <optional>

namespace redisctl::backup {

// For one connection to a source. Errors of its methods: conflict, if the recorder must leave the source. It has lost
// its master or changed its role, or it takes the recorder for a replica where that matters.
class CoverageCheck {
  public:
    // The first three must outlive it. `role` is the source's when the stream began.
    CoverageCheck(Context& context, const fleet::Node& source, Recording& recording, redis::Role role)
        : context_(context), source_(source), recording_(recording), role_(role) {}

    // Asks twice a second, and more often while the recording is behind.
    Result<void> poll();
    // Confirms the present time if the recording has everything that the source has.
    Result<void> confirm();
    bool is_on_master_with_replica() const { return role_ == redis::Role::master && has_replica_; }

  private:
    // An offset that the source has reported. A recording that reaches it soon afterwards has caught up.
    struct CatchUpTarget {
        int64_t offset;
        Deadline expires;
    };

    Result<redis::NodeView> read_source();
    void check_caught_up();

    Context& context_;
    const fleet::Node& source_;
    Recording& recording_;
    const redis::Role role_;
    bool has_replica_ = false;
    bool is_shutting_down_ = false;
    std::optional<CatchUpTarget> catch_up_;
    Deadline next_check_ = Deadline::after(Millis(0));
};

}  // namespace redisctl::backup
