// Compares the pods of an instance with the number that its StatefulSets specify. Pure.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "kube/objects.h"
#include "model/instance_state.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace redisctl::rules {

// "namespace/name" of the StatefulSets that own a pod of the instance, or would.
std::set<std::string> stateful_sets_of(const fleet::InstanceResources& instance);

class PodCounts {
  public:
    // `pods`: all that were listed, including those that a label selector excludes.
    PodCounts(const Result<std::vector<kube::StatefulSet>>& sets, const std::vector<kube::Pod>& pods);

    // Sets state.missing_pods and state.sets_in_upgrade, and adds the findings.
    void add_to(InstanceState& state) const;

  private:
    struct Count {
        std::string name, release;
        int64_t desired = 0, present = 0;
        bool is_upgrading = false;
    };
    std::set<std::string> with_empty_sets(const std::set<std::string>& owners) const;

    std::optional<Error> error_;
    std::map<std::string, Count> counts_;                      // by "namespace/name"
    std::map<std::string, std::set<std::string>> empty_sets_;  // by release
};

}  // namespace redisctl::rules
