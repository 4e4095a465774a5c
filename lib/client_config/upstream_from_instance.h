// An instance as clients and HAProxy see it: the found nodes and what the look learned, as plain values.
#pragma once

#include "client_config/haproxy_backends.h"
#include "client_config/upstream.h"
#include "session/context.h"
#include "session/look.h"

#include <vector>

namespace redisctl {

// Where those stand who will use the addresses. Without Kubernetes it is all the same.
enum class From { inside, outside };

// After a look, of its i-th instance. The passwords are inside: whoever prints them was asked to (--with-secrets).
clients::Upstream upstream_of(Context& context, const Look& look, size_t i, From from = From::inside);

// Asks the nodes about their users, and about the commands that the checks of these backends send.
void add_server_rules(Context& context, const fleet::Instance& instance,
                      const std::vector<clients::HaproxyBackend>& backends, clients::Upstream& upstream);

}  // namespace redisctl
