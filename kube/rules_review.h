// Asks the API server to which objects the caller's Roles limit a permission. Every user may ask that.
#pragma once

#include "base/result.h"
#include "kube/api_error.h"
#include "kube/client.h"

#include <string>
#include <vector>

namespace redisctl::kube {

// The resourceNames of the rules that grant the verb on that resource in that namespace, sorted. Empty if a rule grants
// it for all objects, or if none grants it. Errors: those of the API.
Result<std::vector<std::string>> permitted_names(Client& client, const Access& access, Deadline deadline);

}  // namespace redisctl::kube
