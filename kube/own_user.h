// The user that the API server takes this client for, as `kubectl auth whoami` shows it.
#pragma once

#include "base/time.h"
#include "kube/client.h"
#include "kube/request.h"

#include <string>

namespace redisctl::kube {

// Asks in the background. Every authenticated user may do that, from Kubernetes 1.28 on.
class OwnUser {
  public:
    OwnUser(Client& client, Deadline deadline);

    // Empty if the request has failed, or is still running.
    std::string name();

  private:
    Request request_;
};

}  // namespace redisctl::kube
