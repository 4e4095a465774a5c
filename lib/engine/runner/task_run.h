// Runs tasks in order, and offers each what it needs from the runner.
#pragma once

#include "base/time.h"
#include "changes/executor/executor.h"
#include "changes/executor/sync/sync_watch.h"
#include "changes/lock/lock.h"
#include "changes/plan/journal.h"
#include "net/loop.h"
#include "runner/observer.h"
#include "runner/task.h"

#include <functional>
#include <span>
#include <string>
#include <vector>

namespace redisctl::changes {

class TaskRun {
  public:
    // All must outlive it. `journal` is nullptr if none could be written.
    TaskRun(net::Loop& loop, Lock& lock, Journal* journal, ChangeObserver& observer, std::string operation);

    // Stops at the first task that fails, is declined, or would start after a signal.
    Report run_all(std::span<const Task> tasks);

    // The running task has sent something that changes the instance, whether or not it was answered.
    void mark_changed() { report_.changed = task_changed_ = true; }
    // The running task found its work done.
    void mark_already_done() { task_was_done_ = true; }
    // The next tasks run, but the change ends as incomplete.
    void add_error(Error error) { deferred_.push_back(std::move(error)); }
    void add_warning(Error warning) { report_.warnings.push_back(std::move(warning)); }

    // For a task that is not in the list: asks the user if --step is set. Errors: declined, or interrupted.
    Result<void> may_start(const Task& task);
    // Also for a repair that the running task finds necessary: it is reported as a step of its own.
    Result<void> run_one(const Task& task);

    // Calls `missing` until it returns an empty text. `what` is the message if that takes too long.
    // Errors: timeout, with `reason`; interrupted.
    Result<void> wait_until(const std::string& what, Millis timeout, const std::function<std::string()>& missing,
                            const std::string& reason = "NOT_SETTLED");
    // The same for as long as a sync advances, which `missing` records in `watch`. Errors: also SYNC_RESTARTS.
    Result<void> wait_until(const std::string& what, const SyncWatch& watch,
                            const std::function<std::string()>& missing, const std::string& reason = "NOT_SETTLED");

    Lock& lock() { return lock_; }
    Journal* journal() { return journal_; }
    const std::string& operation() const { return operation_; }

  private:
    Result<void> may_start(const Task& task, const StepQuestion& question);
    bool roll_back(const std::vector<const Task*>& changed);
    void report(const Task& task, StepStatus status, TimePoint started, const Result<void>& result);

    net::Loop& loop_;
    Lock& lock_;
    Journal* journal_;
    ChangeObserver& observer_;
    const std::string operation_;
    Report report_;
    std::vector<Error> deferred_;
    int seq_ = 0;
    bool task_changed_ = false, task_was_done_ = false;
};

}  // namespace redisctl::changes
