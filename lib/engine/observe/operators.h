// The Spotahome operator's own objects, read while the nodes of its systems are being asked.
#pragma once

#include "base/result.h"
#include "kube/spotahome.h"
#include "model/instance_state.h"
#include "observe/roles.h"
#include "session/context.h"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::observe {

// Of the RedisFailover that the pods of the instance name; empty when they name none.
std::string failover_name(const fleet::InstanceResources& instance);

class FailoverSpecs {
  public:
    // Begins to read those that these instances name; nothing without Kubernetes.
    FailoverSpecs(Context& context, const std::vector<fleet::Instance>& instances);

    // Adds what they say to the state of each instance. Errors: interrupted; what else goes wrong is a finding.
    Result<void> add_to(std::vector<InstanceState>& states);

  private:
    using Name = std::pair<std::string, std::string>;  // namespace, name; empty: none

    Context& context_;
    Deadline deadline_;
    std::map<Name, kube::Reading<kube::FailoverSpec>> reads_;
};

// The pods that the Spotahome operator itself runs in, in whatever namespace. Errors: not_found where no Deployment has
// its name; those of the API: Deployments are listed in all namespaces, which only a ClusterRole can allow.
Result<std::vector<kube::Pod>> operator_pods(Context& context);

// Whether the operator itself runs. Asks nothing unless an instance has one.
class PendingOperator {
  public:
    PendingOperator(Context& context, const std::vector<fleet::Instance>& instances);

    // Sets Observation::operators, and applies its rule. Errors: interrupted.
    Result<void> add_to(Observation& seen);

  private:
    void start();

    Context& context_;
    Deadline deadline_ = Deadline::never();
    std::optional<kube::Reading<kube::Page<kube::Deployment>>> reading_;
};

// Whether the operator may do its work. Costs a review for each permission. Errors: interrupted.
Result<void> review_operator_rights(Context& context, Observation& seen);

}  // namespace redisctl::observe
