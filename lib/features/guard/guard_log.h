// What a guard process reports: its events, and the figures behind its probes and metrics.
#pragma once

#include "guard/alarms.h"
#include "model/guard_record.h"
#include "runner/observer.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::guard {

struct GuardStatus {
    bool is_active = false;  // it holds the Lease
    bool is_ready = false;   // it stands by, or its latest poll was complete
    std::string master;
    std::optional<model::WallTime> observed_at;
    std::optional<bool> can_fence;            // only with --failover-after
    std::vector<std::string> permitted_pods;  // see model::GuardRecord
    bool misses_cordons = false;
    int64_t changes = 0, failed_polls = 0;
    TimePoint progressed_at = SteadyClock::now();
    std::optional<model::WallTime> api_down_at;  // also without the Lease; it is added to the next record
};

class GuardLog {
  public:
    GuardLog(changes::ChangeObserver& observer, std::string operation)
        : observer_(observer), operation_(std::move(operation)) {}

    changes::ChangeObserver& observer() { return observer_; }
    const std::string& operation() const { return operation_; }

    void notify(const changes::StepReport& report, const std::string& sentence);
    // Logs the reason of a decision, unless it is empty or the same as the last one.
    void explain(const std::string& master, const std::string& reason);
    // See AlarmLog.
    void replace_alarms(const std::vector<Alarm>& alarms);
    void add_alarms(const std::vector<Alarm>& alarms);
    const AlarmLog& alarms() const { return alarms_; }

    GuardStatus status;

  private:
    void report(const AlarmLog::Changes& changes);

    changes::ChangeObserver& observer_;
    const std::string operation_;
    AlarmLog alarms_;
    std::string reason_;
    int seq_ = 0;
};

}  // namespace redisctl::guard
