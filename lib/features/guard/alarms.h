// The guard's alarms: the findings of `status`, and why the guard cannot repair them. Pure.
#pragma once

#include "attachment/alarm.h"
#include "base/error.h"
#include "base/time.h"
#include "model/guard_record.h"
#include "model/instance_state.h"

#include <map>
#include <string>
#include <vector>

namespace redisctl::guard {

// Messages count seconds and bytes, which does not make them new.
std::string without_digits(std::string text);

// The critical findings, under the codes that the guard has always used for them. `is_saving`: the guard is
// saving a fenced master, so those are no problem.
std::vector<Alarm> alarms_from_findings(const InstanceState& state, bool is_saving = false);

// The open alarms, one for each subject. An alarm is reported when it begins, changes and ends, not at every poll.
class AlarmLog {
  public:
    struct Changes {
        std::vector<Alarm> raised;
        std::vector<std::string> cleared;
    };

    // After a complete observation. Of several alarms for one subject, the first counts.
    Changes replace(const std::vector<Alarm>& alarms, TimePoint now);
    // Clears nothing, so it also suits a failed poll.
    Changes add(const std::vector<Alarm>& alarms);

    const std::map<std::string, Error>& open() const { return open_; }
    // For the Lease. A failed poll is left out, because the record has its own field for that.
    std::vector<model::RecordedAlarm> recorded() const;

  private:
    std::map<std::string, Error> open_;
    std::map<std::string, TimePoint> first_seen_;
};

}  // namespace redisctl::guard
