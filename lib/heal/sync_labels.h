// The pods' role labels set to what the nodes themselves say.
#pragma once

#include "base/result.h"
#include "changes/runner/change.h"
#include "changes/runner/observer.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl::heal {

// What refuses it is in the result. Errors: not_found, without Kubernetes; usage, for an override; those of the look;
// output's own.
Result<changes::Ended> sync_labels(Context& context, const std::vector<std::string>& overrides,
                                   changes::ChangeObserver& observer);

}  // namespace redisctl::heal
