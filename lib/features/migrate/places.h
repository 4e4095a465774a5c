// The two systems of a migration as the user named them: each by hosts, or as one in Kubernetes.
#pragma once

#include "base/result.h"
#include "fleet/other_system.h"
#include "net/endpoint.h"
#include "session/context.h"
#include "session/migration_journals.h"

#include <optional>

namespace redisctl::migrate {

struct Places {
    std::optional<net::HostPort> source, target;  // nullopt: in Kubernetes, where all nodes of a system are known
    Hint::Words to_instance;  // "--to-namespace new --to-instance valkey"; empty: the new system has hosts
};

// Before Context::find(), which then finds both systems. Errors: usage.
Result<Places> places_of(Context& context, const fleet::OtherSystem& target);

// The target flags that select this node's instance: "--host db1:6379", "-n shop --instance redis".
Hint::Words flags_to(Context& context, const InstanceState& state, const fleet::Node& node);

}  // namespace redisctl::migrate
