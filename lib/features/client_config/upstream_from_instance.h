// Builds an Upstream, the instance as clients and HAProxy see it, from the discovered nodes and their observed state.
#pragma once

#include "client_config/haproxy_backends.h"
#include "client_config/upstream.h"
#include "observe/roles.h"
#include "session/context.h"

#include <vector>

namespace redisctl {

// Whether the clients run inside or outside the cluster. Irrelevant without Kubernetes.
enum class From { inside, outside };

// Describes the i-th instance of `observation`. The result contains passwords; print them only with --with-secrets.
clients::Upstream upstream_of(Context& context, const Observation& observation, size_t i, From from = From::inside);

// Asks the nodes about their users, and about the commands that the checks of these backends send.
void add_server_rules(Context& context, const InstanceState& state,
                      const std::vector<clients::HaproxyBackend>& backends, clients::Upstream& upstream);

}  // namespace redisctl
