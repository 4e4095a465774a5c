// Lets time pass during a drill, and renews its lock meanwhile: a drill takes longer than a lock lives.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "locks/lock.h"
#include "net/loop.h"

#include <functional>

namespace redisctl::drill {

class Waiter {
  public:
    // Both outlive it.
    Waiter(net::Loop& loop, failover::Lock& lock) : loop_(loop), lock_(lock) {}

    // Until then, or until it is `enough`. Errors: interrupted; those of Lock::keep.
    Result<void> pause(
        Deadline end, const std::function<bool()>& enough = [] { return false; });

    failover::Lock* lock() { return &lock_; }

  private:
    net::Loop& loop_;
    failover::Lock& lock_;
};

}  // namespace redisctl::drill
