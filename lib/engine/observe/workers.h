// Reads the state of the Kubernetes nodes under pods that are silent or not Ready. A healthy instance costs no request.
#pragma once

#include "session/context.h"
#include "session/views.h"

#include <vector>

namespace redisctl::observe {

// Completes fleet::Node::worker. Where a Node object cannot be read, what the pod's status suggests remains.
void read_workers(Context& context, std::vector<fleet::Instance>& instances, const std::vector<Views>& views);

}  // namespace redisctl::observe
