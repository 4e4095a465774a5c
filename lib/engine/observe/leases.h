// The Leases of the instances, read while their nodes are asked.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "kube/lease.h"
#include "session/context.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::observe {

// nullopt: no change has locked the instance yet.
using InstanceLease = Result<std::optional<kube::Lease>>;
using InstanceLeases = std::map<std::string, InstanceLease>;  // by the full name of the instance

class PendingLeases {
  public:
    // Starts the requests; none on plain hosts.
    PendingLeases(Context& context, const std::vector<const fleet::InstanceResources*>& instances);

    InstanceLeases await();

  private:
    InstanceLeases await_listing();

    Context& context_;
    const Deadline deadline_ = Deadline::after(Millis(5'000));
    std::map<std::string, std::string> instances_;  // by the Lease's "namespace/name"
    std::map<std::string, kube::Reading<kube::Lease>> readings_;
    std::unique_ptr<kube::Listing<kube::Lease>> listing_;  // instead of many readings
};

}  // namespace redisctl::observe
