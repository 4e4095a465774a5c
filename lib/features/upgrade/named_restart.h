// `restart POD`: it needs a master, and is the usual repair for a broken replica, so it does not require that all
// replicas work. Pure.
#pragma once

#include "base/finding.h"
#include "changes/plan/check.h"
#include "model/instance_state.h"
#include "upgrade/target.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

namespace redisctl {

class NamedRestart {
  public:
    NamedRestart(const InstanceState& before, const std::vector<std::string>& nodes);

    bool replaces(const std::string& node) const { return named_.contains(node); }
    // Whether the node or Sentinel was out of order before the restart.
    bool was_broken(const std::string& process) const { return broken_.contains(process); }
    bool is_broken_bystander(const std::string& process) const { return was_broken(process) && !replaces(process); }
    bool replaces_only_broken_pods() const;

    // Before the restart: whether the finding only reports that replicas are broken.
    bool tolerates(const InstanceState& state, const Finding& finding) const;
    // During and after it: whether the restart has neither caused the finding, nor has to end it.
    bool is_unrelated(const Finding& finding) const;

    // What a broken replica makes risky: a pod that Kubernetes would not recreate, and too few replicas for writes.
    void add_checks(const InstanceState& state, const std::vector<UpgradedSet>& sets,
                    std::vector<changes::Check>& checks) const;

  private:
    void check_pod_order(const InstanceState& state, const UpgradedSet& set, std::vector<changes::Check>& checks) const;
    void check_writes_continue(const InstanceState& state, std::vector<changes::Check>& checks) const;

    std::set<std::string> named_;
    std::set<std::string> broken_;
    std::set<std::pair<std::string, std::string>> earlier_findings_;  // code and node
};

}  // namespace redisctl
