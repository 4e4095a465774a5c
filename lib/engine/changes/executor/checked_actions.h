// The executor's only way to perform an action: its assumptions are verified, and the data safeguard is applied.
#pragma once

#include "changes/executor/executor.h"
#include "changes/executor/supersession.h"

#include <optional>
#include <set>
#include <string>

namespace redisctl::changes {

class CheckedActions {
  public:
    // All must outlive it. `report` is that of the running plan.
    CheckedActions(InstanceClient& client, const Plan& plan, Report& report)
        : client_(client), plan_(plan), report_(report) {}

    // Errors: those of the action; SUPERSEDED and DATA_AT_RISK, for a command that was not sent.
    Result<void> perform(const Action& action) { return perform_checked(action, report_.readings, false); }
    Result<void> perform_undo(const Action& action);

    // Observes the instance, unless that would only lengthen a write outage. Returns is_superseded().
    bool detect_supersession();
    // The plan can be neither continued nor undone.
    bool is_superseded() const { return found_ && !found_->can_undo; }
    // The safeguard has withheld a command, and would do so again. Only `heal` can save that data and go on.
    bool has_data_at_risk() const { return has_data_at_risk_; }

    // Requires is_superseded(). Restores the temporary settings of the steps in `begun`, and completes the report.
    void end_superseded(const std::set<std::string>& begun);

  private:
    Result<void> perform_checked(const Action& action, Readings& readings, bool is_undo);
    Result<void> verify(bool needs_answer, bool is_undo);
    bool is_promoted() const { return report_.committed || report_.readings.promoted; }
    bool can_reuse_observation() const;
    void observe(Millis timeout);
    void observe_slowly();

    InstanceClient& client_;
    const Plan& plan_;
    Report& report_;
    ObservedRoles roles_;
    TimePoint observed_at_{};
    std::optional<Supersession> found_;
    bool has_data_at_risk_ = false;
    bool is_distant_ = false;
};

}  // namespace redisctl::changes
