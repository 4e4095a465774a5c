// Runs a plan. For each step: check the preconditions, journal the intent, act, wait for the postconditions. A failure
// before the point of no return undoes and verifies the steps, newest first. After that point the remaining steps
// run whatever fails, unless the plan is superseded (supersession.h).
#pragma once

#include "changes/executor/actions.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/journal.h"
#include "changes/plan/plan.h"

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::changes {

enum class StepStatus { started, done, already, failed, undone, undo_failed, skipped };
std::string_view status_name(StepStatus status);  // "started", "done", "already", "failed", "undone", "undo-failed" …

struct StepReport {
    std::string id, node;
    StepStatus status = StepStatus::skipped;
    Micros took{};
    std::optional<Error> error;
};
nlohmann::ordered_json step_record(const StepReport& step);  // for the journal

// noop: nothing had to change. refused: nothing was changed. rolled_back: all changes are undone and verified (without
// an error after `abort`). incomplete: changed, with work left. unknown: a node that would know does not answer.
enum class Outcome { done, noop, refused, rolled_back, incomplete, unknown };
std::string_view outcome_name(Outcome outcome);  // "done", "noop", "refused", "rolled-back", "incomplete", "unknown"

struct Report {
    Outcome outcome = Outcome::noop;
    bool changed = false;    // a changing command was sent, even if it was undone
    bool committed = false;  // the point of no return was passed
    // The plan no longer applies. The outcome is `incomplete`, but the operation is over, and `heal` does the rest.
    bool superseded = false;
    std::string successor;  // the only master after a superseded plan that has left no temporary setting
    std::vector<StepReport> steps;
    std::vector<Error> errors;    // the first one is the cause of the outcome
    std::vector<Error> warnings;  // also of steps that are not essential (runner/failed_steps.h)
    Readings readings;
};

// Receives the progress of a run, and can stop it.
class Observer {
  public:
    virtual ~Observer() = default;
    virtual void on(const Step& step, const StepReport& report) = 0;
    // --step: before each step; false stops there, as Ctrl-C does.
    virtual bool may_continue(const Step& step) = 0;
    // How far a full resync or a load is.
    virtual void progress(const std::string& /*text*/) {}
    // Limits the wait for those, even while they advance.
    virtual std::optional<Millis> sync_timeout() const { return std::nullopt; }
    // True if the observer's own polls follow the replicas' links, so that the run need not wait long for them.
    virtual bool watches_links() const { return false; }
};

// `begun`: the steps of a killed run to resume; empty for a new run. Completed steps are skipped, and so are all steps
// up to the point of no return if that was passed. `known`: the killed run's measurements.
Report execute(InstanceClient& client, Journal& journal, Observer& observer, const Plan& plan,
               const std::set<std::string>& begun, Readings known = {});

// Runs the steps that execute() has left for afterwards (see ReplacePod), up to the first that fails. `report` is that
// of execute(), and gets the steps, and a warning for a failure.
void execute_replacement(InstanceClient& client, Journal& journal, Observer& observer, const Plan& plan,
                         Report& report);

// Undoes the steps that a killed run had begun. Refused when the point of no return was passed.
Report undo(InstanceClient& client, Journal& journal, Observer& observer, const Plan& plan,
            const std::set<std::string>& begun, Readings known = {});

}  // namespace redisctl::changes
