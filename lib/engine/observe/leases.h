// The Leases of the instances, read while their nodes are asked.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "kube/lease.h"
#include "model/guard_record.h"
#include "session/context.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::observe {

// nullopt: it does not exist.
using InstanceLease = Result<std::optional<kube::Lease>>;

class PendingLeases {
  public:
    // Starts the requests for the locks of the instances, and for their guards' Leases; none on plain hosts.
    PendingLeases(Context& context, const std::vector<const fleet::InstanceResources*>& instances,
                  bool with_guards = false);

    // By the full name of the instance.
    struct Leases {
        std::map<std::string, InstanceLease> locks;
        std::map<std::string, Result<model::GuardLease>> guards;
    };
    Leases await();

  private:
    struct Wanted {
        std::string instance;
        bool is_of_guard = false;
        std::string ns, name;
        std::optional<kube::Reading<kube::Lease>> reading = {};
    };
    void await_listing(Leases& leases);
    void add(Leases& leases, const Wanted& wanted, InstanceLease lease) const;

    Context& context_;
    const Deadline deadline_ = Deadline::after(Millis(5'000));
    const model::WallTime asked_at_ = model::wall_clock_now();
    std::vector<Wanted> wanted_;
    std::unique_ptr<kube::Listing<kube::Lease>> listing_;  // instead of many readings
};

}  // namespace redisctl::observe
