// The loop of the guard that holds the Lease: observe, decide, act, report. Everything that a decision depends on is in
// the observation or in the record on the Lease. It never waits for bulk data or for a store; jobs do that.
#pragma once

#include "guard/colocation.h"
#include "guard/gate.h"
#include "guard/guard_io.h"
#include "guard/guard_log.h"
#include "guard/loss_reporter.h"
#include "guard/mode.h"
#include "guard/options.h"
#include "guard/repairs.h"
#include "guard/saved_writes_keeper.h"
#include "guard/saves.h"
#include "guard/stranded_clients.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::guard {

class Reconciler {
  public:
    Reconciler(GuardIo& io, const GuardOptions& options, GuardMode mode, GuardLog& log, Colocation& colocation);
    Reconciler(const Reconciler&) = delete;
    Reconciler& operator=(const Reconciler&) = delete;
    ~Reconciler() { log_.status.is_active = false; }

    // Returns after a signal; with --standby also if another guard may see more, or is in a safer place.
    // Errors: conflict (LOCK_LOST).
    Result<void> run();

    // The two halves of each round of run(). pause() is false if the guard must stop.
    Result<void> step();
    bool pause();

  private:
    bool is_beside_sentinels() const { return mode_.mode() == GuardMode::beside_sentinels; }
    Situation situation() const { return {*latest_, record_, model::wall_clock_now(), options_.failover_after}; }
    void poll();
    bool observe();
    void poll_failed(const Error& error);
    void update_mode(const InstanceState& state);
    std::string current_master(const InstanceState& state) const;
    Reconciliation decide_roles(Situation& situation, const Poll& poll);
    void add_hand_over(const Poll& poll, Reconciliation& out);
    std::vector<Alarm> collect_alarms(const Situation& situation, const Reconciliation& next);
    void follow_sentinels();
    void report_master(const std::string& master);
    void announce_watch();
    void report_fencing(const InstanceState& state, const NodeState& master);
    void yield_if_colocated(const InstanceState& state, bool is_busy);
    void store_record();
    void stop();

    GuardIo& io_;
    const GuardOptions& options_;
    GuardLog& log_;
    Colocation& colocation_;
    ModeTracker mode_;
    GuardRecord record_, stored_;
    Saves saves_{io_, log_, record_};
    Repairs repairs_{io_, options_, log_, record_, saves_};
    Gate gate_{io_, repairs_};
    SavedWritesKeeper saved_writes_{io_, options_, record_};
    LossReporter loss_reporter_{io_, log_, record_};
    StrandedClients stranded_clients_;
    const InstanceState* latest_ = nullptr;
    std::optional<bool> logged_can_fence_;
    bool has_announced_watch_ = false;
    bool is_outdated_ = false;  // an action has followed the latest observation, or its cache was stale
    Deadline fast_until_ = Deadline::after(Millis(0));
    Deadline yield_at_ = Deadline::never();
};

}  // namespace redisctl::guard
