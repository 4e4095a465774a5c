// The guard's part in a drain: it holds back the master's eviction, and runs `evacuate` when the master's Kubernetes
// node is cordoned or tainted. Without the permissions it says so once, and blocks nothing.
#pragma once

#include "base/time.h"
#include "changes/executor/executor.h"
#include "drain/evacuation_process.h"
#include "fleet/node.h"
#include "guard/alarms.h"
#include "guard/eviction_hold.h"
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
    DrainWatch(Context& context, const InstanceState& state, std::vector<std::string> overrides, Notify notify);

    // Call it after each poll. `master`: empty while it is unknown.
    void on_poll(const InstanceState& state, const std::string& master);
    std::vector<Alarm> alarms() const;
    bool has_moved_master() const { return has_moved_master_; }

    // Waits for a running evacuation. Keeps the budget during a drain, which may be what evicts this guard.
    void stop();

  private:
    Result<std::string> read_drain_sign();
    void hold_master(const std::string& instance);
    void start_evacuation(const InstanceState& state, const std::string& sign);
    void collect_evacuation();
    void note_once(const std::string& what, const Error& why);

    Context& context_;
    std::vector<std::string> overrides_;
    const Notify notify_;
    EvictionHold hold_;
    std::optional<fleet::Node> master_;  // the last one that was known
    std::unique_ptr<drain::EvacuationProcess> evacuation_;
    std::string evacuated_node_;
    std::optional<Error> evacuation_error_, api_error_;
    std::set<std::string> noted_;
    Deadline check_at_ = Deadline::after(Millis(0)), retry_at_ = check_at_, refresh_hold_at_ = check_at_;
    bool may_hold_ = true, has_moved_master_ = false;
};

}  // namespace redisctl::guard
