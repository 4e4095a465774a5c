// What one change may do to the data, judged by the writes that each node really has. Replicas and Sentinels discard
// data by themselves too, so a loss is blamed on the change only if doing nothing would have avoided it, or if the
// result denies it. That comparison needs a run without injected faults.
#pragma once

#include "changes/executor/executor.h"
#include "changes/plan/plan.h"
#include "model.h"

namespace redisctl::simulation {

// The only master is empty, or strictly older than another node that responds.
bool is_master_outdated(const Model& model);

// Construct it before the change, and call the checks after it. They add to the model's violations.
class DataChecks {
  public:
    DataChecks(Model& model, const changes::Plan& plan);

    // The kept node has its keys, and every discarded write that was reachable is in a saved file.
    void check_losses(changes::Outcome outcome, bool claims_no_loss) const;
    // The kept node is neither empty nor strictly older than another one that responded.
    void check_choice() const;

  private:
    Model& model_;
    const Model before_;
    const TimePoint began_ = SteadyClock::now();
    const size_t kept_;
    const std::string command_;
    std::vector<size_t> reachable_;
};

}  // namespace redisctl::simulation
