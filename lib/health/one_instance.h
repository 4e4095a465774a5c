// What every change begins with: the one instance that it is about, looked at and surveyed.
#pragma once

#include "base/result.h"
#include "health/facts.h"
#include "health/survey_kubernetes.h"
#include "session/context.h"

#include <string>

namespace redisctl {

struct OneInstance {
    fleet::Found found;  // owns the pods that the instance points to
    failover::Facts facts;
};

// Errors: those of look(); not_found with the names when there are several instances; refused when a node that the
// others report was not asked (plain hosts).
Result<OneInstance> one_instance(Context& context);

// Fills the facts from the nodes and from Kubernetes.
Result<void> survey(Context& context, OneInstance& one, const failover::AccessNeeded& needed);

}  // namespace redisctl
