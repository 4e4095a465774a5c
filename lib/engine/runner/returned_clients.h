// Applications that connect to the old master again after a switch has disconnected them. Some libraries reconnect to
// the same address, where PUBLISH still succeeds but no longer reaches the subscribers.
#pragma once

#include "changes/executor/instance_client.h"

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace redisctl::changes {

class ReturnedClients {
  public:
    ReturnedClients(InstanceClient& client, std::string old_master)
        : client_(client), old_master_(std::move(old_master)) {}

    // Adds those that are connected now. Adds nothing if the node does not answer.
    void observe();
    // A sentence for the result; nullopt if none was seen.
    std::optional<std::string> describe() const;

  private:
    InstanceClient& client_;
    std::string old_master_;
    size_t most_ = 0;  // at one time
    std::set<std::string> hosts_;
};

}  // namespace redisctl::changes
