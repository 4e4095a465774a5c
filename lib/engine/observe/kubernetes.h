// Gathers what the API server knows of one instance and of us: the machines and workloads of its pods, what a switch
// will need to be permitted, and how long our credential lasts. Nothing is changed.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "kube/access_review.h"
#include "kube/api_error.h"
#include "kube/client.h"
#include "kube/objects.h"
#include "model/instance_state.h"

#include <functional>
#include <vector>

namespace redisctl::observe {

// What a change will ask of the API server, by what is known of its instance.
using AccessNeeded = std::function<std::vector<kube::Access>(const InstanceState&)>;

// Fills state.kubernetes, after the roles are read. A credential that expires too soon is renewed now if possible,
// rather than during the switch. Errors: interrupted; read errors are stored in the state.
// `meanwhile` runs while the API server answers, and may update the nodes. Its time does not count.
Result<void> read_kubernetes(kube::Client& client, const AccessNeeded& needed, InstanceState& state, Deadline deadline,
                             const std::function<Result<void>()>& meanwhile = {});

}  // namespace redisctl::observe
