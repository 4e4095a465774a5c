// The guard's part in a drain: it holds back the master's eviction, and moves the master as guard/drain_response
// decides. Without the permissions it says so once, and blocks nothing.
#pragma once

#include "base/time.h"
#include "changes/executor/executor.h"
#include "drain/evacuation_process.h"
#include "fleet/node.h"
#include "guard/alarms.h"
#include "guard/drain_response.h"
#include "guard/eviction_hold.h"
#include "guard/options.h"
#include "guard/own_pod.h"
#include "kube/drain_signs.h"
#include "kube/read_cache.h"
#include "model/guard_record.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::guard {

// Reports a step of the guard, with a sentence for people.
using Notify = std::function<void(const changes::StepReport&, const std::string&)>;

class DrainWatch {
  public:
    // `confirm_poll`: whether the guard may act on the latest poll, and on what it has read from the cache since.
    DrainWatch(Context& context, const InstanceState& state, const GuardOptions& options, kube::ReadCache& cache,
               Notify notify, std::function<bool()> confirm_poll);

    // Call it after each poll. `master`: empty while it is unknown.
    void on_poll(const InstanceState& state, const std::string& master);
    // For a while afterwards, only a master whose pod is being deleted is moved.
    void on_api_outage(model::WallTime until) { api_down_at_ = until; }
    std::vector<Alarm> alarms() const;
    // Or a replica, in order to move the master.
    bool has_moved_master() const { return has_changed_; }
    bool is_evacuating() const { return evacuation_ != nullptr; }

    // An evacuation that has moved the master may hold the lock for a minute more, while it waits for a replica. This
    // kills such a process, and returns whether it has. The caller must then close its change.
    bool kill_overdue_evacuation();

    // For a guard without a valid Lease. Waits until the switch is rolled back, or completed if it has promoted a node.
    void cancel_evacuation();

    // Waits for a running evacuation. Removes the holds, unless a drain evicts this guard and its successor needs them.
    void stop();

  private:
    Result<void> check();
    Result<std::string> read_sign(const std::string& k8s_node, const std::string& ns, const std::string& pod,
                                  kube::Taints counted);
    Result<drain::DrainSigns> read_signs(const NodeState& master);
    Result<bool> is_change_running();
    Result<void> refresh_budgets();
    Result<void> hold_master(const NodeState& master, const drain::DrainSigns& signs);
    Result<void> respond(const NodeState& master, const drain::DrainSigns& signs);
    Result<bool> move_replica(const NodeState& replica, const NodeState& master);
    void start_evacuation(const NodeState& master, const drain::DrainResponse& response);
    bool collect_evacuation();  // true if one has ended, and the roles may have changed
    void report_evacuated(const std::string& new_master);
    void wait_for_evacuation();
    void finish_before_eviction();
    void note_once(const std::string& what, const Error& why);

    Context& context_;
    std::vector<std::string> overrides_;
    kube::ReadCache& cache_;
    const Notify notify_;
    const std::function<bool()> confirm_poll_;
    EvictionHold hold_;
    InstanceState state_;  // of the last poll
    std::string master_;   // the last one that was known
    std::optional<OwnPod> own_pod_;
    std::vector<kube::DisruptionBudget> budgets_;  // of other owners
    std::set<std::string> held_masters_;
    drain::Holds holds_;
    std::unique_ptr<drain::EvacuationProcess> evacuation_;
    fleet::Node evacuated_;
    std::optional<Error> evacuation_error_, api_error_;
    std::set<std::string> noted_;
    Deadline check_at_ = Deadline::after(Millis(0));
    Deadline retry_at_ = check_at_;
    Deadline refresh_hold_at_ = check_at_;
    Deadline read_nodes_at_ = check_at_;  // in the future while reading them is forbidden
    Deadline replica_due_at_ = check_at_;
    Deadline evacuation_overdue_at_ = Deadline::never();
    model::WallTime api_down_at_;
    bool has_own_budget_ = false, has_changed_ = false;
};

}  // namespace redisctl::guard
