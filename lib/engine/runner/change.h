// The life cycle of every change: show the plan, refuse on a failed check, ask for consent, take the lock, observe
// again, write the journal, run the steps, look for new findings, release. A command supplies only its checks and
// steps.
#pragma once

#include "base/result.h"
#include "changes/executor/switch_record.h"
#include "changes/lock/lock.h"
#include "changes/plan/journal.h"
#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "runner/documents.h"
#include "runner/observer.h"
#include "runner/task.h"
#include "runner/task_run.h"
#include "session/context.h"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::changes {

// How a change ended; nullopt: it was a dry run.
using Ended = std::optional<OperationResult>;

// What the runner must know besides the plan.
struct Proposal {
    std::string what = {};  // "the failover", as a refusal names it; empty: the command
    Consent consent = {};
    std::optional<Error> refusal = {};  // a reason besides the checks, which does not stop a dry run
    std::string about = {};             // for the plan's heading: "dump.rdb -> redis-0"
    nlohmann::ordered_json baseline = {};

    // False for a stored plan that continues without a prompt: its own commands may still be changing the roles.
    bool rechecks_state = true;
    // Runs unlocked, with a note, if the user may not write Leases.
    bool lock_is_optional = false;
    // False where the lock's key would be saved or counted with the user's data.
    bool writes_lock_key = true;
    // Unfinished changes that this one cleans up after. Their journals are closed with it.
    std::vector<Recorded> supersedes = {};
    // A switch whose process has vanished: its connections are killed and its lock is taken over.
    std::optional<SwitchRecord> abandoned = {};

    // Critical findings that are the intended result; any other new one makes the outcome incomplete.
    std::vector<std::string_view> expected_findings = {};
    // The change restarts servers on purpose, so a new run ID of the master is no error.
    bool restarts_nodes = false;
    // The change can lock new connections out while the open ones still work, so the final check connects again.
    bool reconnects = false;
    // The change can let a disconnected replica resync, so it is refused while one has unsaved writes.
    bool may_repair_links = false;
    // The replication IDs of former masters that a guard has saved or compared. No journal records those saves.
    std::set<std::string> saved_replids = {};
    // From --wait. Without it, the steps wait for as long as a replica's sync advances.
    std::optional<Millis> sync_timeout = {};

    // For tasks: the command line that continues them; empty: the line as it was typed.
    std::string continue_with = {};
    // For tasks: completes the result before it is written to the journal.
    std::function<void(OperationResult&)> describe = {};

    // From --override. nullptr for a repair, which a GitOps controller is no reason to refuse.
    const std::vector<std::string>* overrides = nullptr;
};

// How a change treats the steps of an operation that a killed run left unfinished.
enum class Continue : uint8_t { fresh, forward, backward };

class Change {
  public:
    // Call it before the instance is examined: it names the connections. `parent`: the running tasks of a larger change
    // that this one is a step of, and whose lock it shares. All must outlive it.
    Change(Context& context, std::string command, ChangeObserver& observer, TaskRun* parent = nullptr);

    const std::string& id() const { return id_; }
    const std::string& command() const { return result_.command; }
    bool is_dry_run() const { return observer_.is_dry_run(); }

    // Continues a recorded operation under its ID and in its journal.
    void resume(Recorded recorded, Continue how = Continue::forward);

    // The instance and its state before the change. Call it before any of the following.
    void examined(const InstanceState& state);
    // A plan without steps, for tasks.
    Plan empty_plan() const;

    // What refuse() and nothing_to_do() report.
    OperationResult& result() { return result_; }
    OperationResult refuse(const Error& why) const;
    OperationResult nothing_to_do() const;

    // Runs the tasks, or without any the plan's own steps. What goes wrong is in the result.
    // Errors: those of the output.
    Result<Ended> run(Plan plan, const Proposal& proposal, const std::vector<Task>& tasks = {});

  private:
    struct Held;
    std::string outer_operation() const;
    void name_connections();
    Result<void> confirm(const Plan& plan, const Proposal& proposal);
    Result<void> acquire(const Plan& plan, const Proposal& proposal, bool has_tasks, Held& held);
    Result<void> open_journal(const Plan& plan, const Proposal& proposal, bool has_tasks, Held& held);
    void check_findings(const Plan& plan, const Proposal& proposal);
    void report_failed_steps(const Plan& plan);

    Context& context_;
    ChangeObserver& observer_;
    TaskRun* parent_;
    std::string id_;
    std::optional<Recorded> resumed_;
    std::vector<Recorded> superseded_;  // unfinished changes that block nothing, and are closed with this one
    Continue how_ = Continue::fresh;
    InstanceState state_;
    InstanceState before_;
    OperationResult result_;
};

// The message names each refusing check once. The cause lists every node; the hint is the first one.
Error refused_by(std::string_view what, const std::vector<Check>& checks);

// The result of a resume or abort whose operation was already ended by its watchdog or by another user.
// Errors: the operation ended in the opposite direction.
Result<Ended> ended_by_another(const Recorded& recorded, Continue how);

// Refuses a change while another one of its instance runs on this machine, or was killed and may have left temporary
// settings. `ignored`: operations that the new change cleans up after, or is a part of.
// Errors: refused (LOCKED, UNFINISHED).
Result<void> none_unfinished(const Environment& environment, const SystemId& system,
                             const std::set<std::string>& ignored = {});

}  // namespace redisctl::changes
