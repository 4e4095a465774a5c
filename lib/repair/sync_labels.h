// The pods' role labels set to what the nodes themselves say.
#pragma once

#include "base/result.h"
#include "changes/change.h"
#include "changes/observer.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl {

// What refuses it is in the result. Errors: not_found, without Kubernetes; usage, for an override; those of the look;
// output's own.
Result<Ended> sync_labels(Context& context, const std::vector<std::string>& overrides, ChangeObserver& observer);

}  // namespace redisctl
