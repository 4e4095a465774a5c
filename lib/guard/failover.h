// The guard's work under --failover-after: it replaces a master that stays dead, and heals nodes that cannot simply be
// attached. Each change runs like a user's, with its checks, lock and journal.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "fleet/node.h"
#include "guard/outage.h"
#include "observe/observe.h"
#include "runner/change.h"
#include "runner/instance_lock.h"
#include "runner/observer.h"
#include "session/context.h"

#include <map>
#include <optional>
#include <string>

namespace redisctl::guard {

// Why automatic failover is refused: something else elects the master, a dead master cannot be fenced, or a permission
// is missing. nullopt: it is allowed. Errors: those of the observation.
Result<std::optional<Error>> why_no_failover_by_guard(Context& context, InstanceState& state);

class GuardFailover {
  public:
    // The result of a change.
    struct Change {
        bool changed = false;
        std::string from, master;    // the old and the new master; empty if the master is the same
        std::optional<Error> error;  // why there is still no master, or more than one
    };

    // The context must target exactly this instance.
    GuardFailover(Context& context, Millis after, std::string ns, std::string instance,
                  changes::ChangeObserver& observer);

    // Ends a change that a guard left unfinished: undoes it if the old master's pod was never deleted, and finishes it
    // once the pod is gone. nullopt: there is none.
    std::optional<Change> end_unfinished();

    // For the observation before the first poll.
    void remember_links(const InstanceState& state);
    // Call it after each poll. nullopt: there is nothing to do yet.
    std::optional<Change> on_poll(const InstanceState& state);
    void poll_failed() { outage_.forget(); }

    // Resolves two masters: saves the other one's divergent writes, then attaches it to `keep`.
    std::optional<Change> heal_to(const std::string& keep);

  private:
    std::optional<changes::LockNote> find_unfinished();
    Result<changes::Continue> resume_direction(const changes::Plan& plan);
    Change change_of(const Result<changes::Ended>& ended);
    TimePoint outage_start() const;

    Context& context_;
    const Millis after_;
    const std::string ns_, instance_;
    changes::ChangeObserver& observer_;
    Outage outage_;
    std::map<std::string, TimePoint> linked_at_;  // when each node was last seen as a connected replica
    Deadline retry_at_ = Deadline::after(Millis(0));
    bool may_be_unfinished_ = true;
    std::optional<Error> last_error_;  // why the last attempt failed; repeated until the next one
};

}  // namespace redisctl::guard
