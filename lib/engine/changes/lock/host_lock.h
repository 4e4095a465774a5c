// The lock of an instance on plain hosts. It has three parts:
//  - a connection named redisctl:lock:HOLDER to every node. It needs no master, and only the servers' clocks count.
//  - the key redisctl:lock on one master, for older versions of redisctl and for users who may not run CLIENT LIST.
//  - a file lock, which shows at once that the last holder on this machine has ended.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "changes/lock/lock.h"
#include "fleet/node.h"
#include "fleet/pipeline.h"
#include "net/loop.h"
#include "redis/client_list.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::changes {

inline constexpr const char* lock_key = "redisctl:lock";

struct HostLockRequest {
    std::string instance, holder;
    std::vector<fleet::Node> nodes;  // the key goes to the first master among them
    bool with_key = true;            // false where the key would be saved or counted with the user's data
    Millis timeout{1'000};           // for a node's answer
    std::function<std::unique_ptr<fleet::Pipeline>(const fleet::Node&)> connect;
};

// Errors: refused (LOCKED), naming the holder; interrupted.
Result<std::unique_ptr<Lock>> acquire_host_lock(net::Loop& loop, const Environment& environment,
                                                HostLockRequest request, const Takeover& takeover);

// The holder whose lock this connection is; nullopt for any other connection, and after the lock's lifetime.
std::optional<std::string> lock_holder_of(const redis::ConnectedClient& client);

}  // namespace redisctl::changes
