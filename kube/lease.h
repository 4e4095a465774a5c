// Leases (coordination.k8s.io/v1): who may change something, for how long.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "kube/client.h"
#include "kube/objects.h"
#include "kube/reads.h"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace redisctl::kube {

struct Lease {
    Meta meta;
    std::string holder;  // holderIdentity; empty: nobody's
    int64_t duration_seconds = 0;
    std::string acquired, renewed;  // MicroTime (rfc3339_micros_now), by the holder's clock
    int64_t transitions = 0;
};

// Errors: as parse_pod.
Result<Lease> parse_lease(std::string_view json);

std::unique_ptr<Listing<Lease>> list_leases(Client& client, const std::string& ns, const std::string& selector);
Reading<Lease> read_lease(Client& client, const std::string& ns, const std::string& name, Deadline deadline);

// Both write meta's name, namespace, labels and annotations and the fields above, and give back what stands there now;
// what else a Lease can hold is not kept. Errors: `conflict` when one of this name exists already, or when it is not
// the one of meta.resource_version any more; reason UNCERTAIN.
Result<Lease> create_lease(Client& client, const Lease& lease, Deadline deadline);
Result<Lease> update_lease(Client& client, const Lease& lease, Deadline deadline);

// For a task, which must not wait: it is woken when the request is done, and gives the body to parse_lease().
std::unique_ptr<Request> start_lease_read(Client& client, const Lease& lease, Deadline deadline, net::Task& owner);
std::unique_ptr<Request> start_lease_update(Client& client, const Lease& lease, Deadline deadline, net::Task& owner);

}  // namespace redisctl::kube
