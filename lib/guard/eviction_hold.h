// The PodDisruptionBudget that makes the eviction of the master fail until the guard has moved the master away.
// `kubectl drain` and node autoscalers retry such an eviction.
#pragma once

#include "base/result.h"
#include "kube/client.h"

#include <set>
#include <string>

namespace redisctl::guard {

class EvictionHold {
  public:
    EvictionHold(kube::Client& client, std::string ns, const std::string& instance);

    const std::string& name() const { return name_; }
    const std::set<std::string>& pods() const { return pods_; }

    // Creates the budget, or makes it select these StatefulSet pods. Errors: those of the API.
    Result<void> hold(const std::set<std::string>& pods);
    // Also deletes a budget that an earlier guard has left. Errors: those of the API.
    Result<void> release();

  private:
    kube::Client& client_;
    const std::string ns_, name_;
    std::set<std::string> pods_;
};

}  // namespace redisctl::guard
