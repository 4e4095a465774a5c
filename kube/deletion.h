// Predicts cascading deletion: the garbage collector deletes an object's dependents, and `helm uninstall` the objects
// of the release. Nothing is deleted here. https://kubernetes.io/docs/concepts/architecture/garbage-collection/ and
// Helm's pkg/kube (release-name annotation, helm.sh/resource-policy: keep).
#pragma once

#include "base/result.h"
#include "kube/client.h"
#include "kube/objects.h"
#include "kube/volume_claim.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl::kube {

// The objects that may own volumes, and the claims.
struct Belongings {
    struct Owner {
        std::string kind;  // RedisFailover | StatefulSet
        Meta meta;
        bool goes = false;
    };
    std::vector<Owner> owners;
    std::vector<VolumeClaim> claims;

    // Marks the dependents of the marked objects as deleted. An object survives while any of its owners does.
    void collect();
    // The owner whose deletion cascades to the PVC, such as "RedisFailover cache"; empty if the PVC survives.
    std::string taken_by(const Meta& claim) const;
};

// An empty `ns` reads all namespaces. A missing RedisFailover CRD counts as an empty list. Errors: those of the API.
Result<Belongings> read_belongings(Client& client, const std::string& ns, Deadline deadline);

// The Helm release that made an object; empty: none, or Helm is told to keep it.
std::string release_that_deletes(const Meta& meta);

}  // namespace redisctl::kube
