// Sets the role labels of the pods to the roles that the nodes report, so that a Service that selects by them routes to
// the master again. No role changes.
#pragma once

#include "base/result.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl::heal {

// A refusal is in the result. Errors: not_found, without Kubernetes; usage, for a check that cannot be overridden;
// those of the observation and the output.
Result<changes::Ended> sync_labels(Context& context, const std::vector<std::string>& overrides,
                                   changes::ChangeObserver& observer);

}  // namespace redisctl::heal
