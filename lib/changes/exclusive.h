// The lock of an instance, for a change that carries its steps out by itself: one change at a time, whatever it is.
#pragma once

#include "base/result.h"
#include "locks/lock.h"
#include "operations/live_instance_client.h"
#include "operations/plan.h"
#include "session/context.h"
#include "session/look.h"

#include <memory>
#include <set>
#include <string>

namespace redisctl {

// The beginning of a plan: what a lock is told of a change, and by what another one is found to be of the same system.
failover::Plan head_of(const Context& context, const topology::Picture& picture, const std::string& command);

// As long as it lives nobody else changes the instance. It is given back after Ctrl-C too.
class Exclusive {
  public:
    // `operation`, `plan`: what it is held for, as others are told; `dead`: holders whose process has ended. The
    // instance must outlive it. Errors: refused, when another change is at work (LOCKED) or has left something borrowed
    // (UNFINISHED), and whose it is; forbidden; JOURNAL.
    static Result<Exclusive> take(Context& context, const fleet::Instance& instance, const failover::Plan& plan,
                                  const std::string& operation, const std::set<std::string>& dead = {});

    // For a change without a plan. Where the rights for a Lease are missing, or a folder for the lock, it is said, and
    // nobody is kept out.
    static Result<Exclusive> take(Context& context, const Look& seen, const std::string& command);

    // Renews it when it is time to. Errors: conflict, when it was lost.
    Result<void> keep(Millis at_least) { return lock_ ? lock_->keep(at_least) : Result<void>{}; }
    failover::Lock* lock() { return lock_.get(); }

    Exclusive(Exclusive&&) = default;
    Exclusive& operator=(Exclusive&&) = delete;
    ~Exclusive();

  private:
    explicit Exclusive(std::unique_ptr<failover::LiveInstanceClient> world) : world_(std::move(world)) {}

    std::unique_ptr<failover::LiveInstanceClient> world_;  // by which the lock speaks to the master
    std::unique_ptr<failover::Lock> lock_;
};

}  // namespace redisctl
