// What a guard does besides where it may fail over (--failover-after): a master that is dead for so long is replaced,
// and what cannot simply be attached is healed. Every change is one like a person's, with its checks, its lock and its
// journal.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "changes/runner/change.h"
#include "changes/runner/instance_lock.h"
#include "changes/runner/observer.h"
#include "fleet/node.h"
#include "guard/outage.h"
#include "health/one_instance.h"
#include "session/context.h"
#include "session/views.h"

#include <optional>
#include <string>

namespace redisctl::guard {

// Why nobody may be promoted there unasked: who elects, or that a dead master cannot be made sure of, or what is not
// permitted; nullopt: it may be done. Errors: those of the survey.
Result<std::optional<Error>> why_no_failover_by_guard(Context& context, OneInstance& one);

class GuardFailover {
  public:
    // What came of a change.
    struct Change {
        bool changed = false;
        std::string from, master;    // who is the master now, instead of whom; empty: nobody else
        std::optional<Error> error;  // why there still is none, or two
    };

    // The context's target is the one instance.
    GuardFailover(Context& context, Millis after, std::string ns, std::string instance,
                  changes::ChangeObserver& observer);

    // The change that a guard was killed in, or could not end: undone where the old master's pod was never deleted,
    // finished when it is gone. nullopt: there is none.
    std::optional<Change> end_left();

    // After each look. nullopt: there is nothing to do, or not yet.
    std::optional<Change> look(const fleet::Instance& instance, const topology::Picture& picture, const Views& views);
    void cannot_look() { outage_.forget(); }

    // Two masters, of which `keep` is the one: what only the other one has is saved, then it follows.
    std::optional<Change> bring_together(const std::string& keep);

  private:
    std::optional<changes::Noted> left_behind();
    Result<changes::Continue> way_on(const changes::Plan& plan);
    Change change_of(const Result<changes::Ended>& ended);

    Context& context_;
    const Millis after_;
    const std::string ns_, instance_;
    changes::ChangeObserver& observer_;
    Outage outage_;
    Deadline try_again_ = Deadline::after(Millis(0));
    bool may_be_left_ = true;
    std::optional<Error> told_;  // why the last try was refused, until the next one
};

}  // namespace redisctl::guard
