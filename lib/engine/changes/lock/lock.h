// One change at a time for an instance. A lock renews itself on the event loop, and expires if its holder vanishes. It
// cannot fence Redis, so each step still checks the roles and processes that it relies on.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "base/time.h"

#include <functional>
#include <string>

namespace redisctl::changes {

inline constexpr Millis lock_lifetime{30'000};
inline constexpr Millis lock_renewal_period{5'000};
// check() asks the servers again if its last answer is older. The steps that block writes follow each other faster.
inline constexpr Millis lock_confirmed_for{1'000};

// What to do about a lock that another process holds.
struct Takeover {
    // True for a holder that is known to have ended: its lock is taken at once.
    std::function<bool(const std::string& holder)> has_ended = [](const std::string&) { return false; };
    // If set, a Lease that may have expired is watched for its lifetime, and taken unless it is renewed. Called once
    // before that wait.
    std::function<void(const std::string& holder)> wait = {};
    bool any = false;        // watch every Lease, also one that looks fresh
    bool stands_by = false;  // keep watching while its holder renews it
};

class Lock {
  public:
    virtual ~Lock() = default;
    // Call before each destructive step. Errors: conflict (LOCK_LOST); or why it could not be renewed.
    virtual Result<void> check() = 0;
    // Renews it in the background, so that the next check() need not wait for a distant server.
    virtual void renew_early() {}
    // Stores what another machine needs to resume the operation: JSON without secrets. Empty removes it.
    virtual void note(const std::string& plan) = 0;
};

// "user@host/pid/operation"
std::string holder_identity(const Environment& environment, const std::string& operation);
std::string operation_of_holder(const std::string& holder);
std::string author_of_holder(const std::string& holder);  // "user@host"

Error lock_held(const std::string& instance, std::string by_whom, Millis lifetime = lock_lifetime);
Error lock_lost(const std::string& instance, std::string why);

}  // namespace redisctl::changes
