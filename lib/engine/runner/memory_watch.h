// Keeps a memory budget up to date while a change fills its nodes, because any estimate can be wrong.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "checks/memory_budget.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <cstdint>
#include <vector>

namespace redisctl::changes {

class MemoryWatch {
  public:
    // Reads the limits and the usage. `nodes`: the master first; they must outlive this.
    MemoryWatch(Context& context, std::vector<const NodeState*> nodes);
    // Of a master and all nodes that are not masters.
    static MemoryWatch of_instance(Context& context, const InstanceState& state, const std::string& master);

    MemoryBudget& budget() { return budget_; }
    const MemoryBudget& budget() const { return budget_; }

    // Takes an INFO that the caller has read anyway. `node`: its index in the budget.
    void update(size_t node, const redis::InfoFields& info);
    // Asks the nodes with a limit, from that index on. One that does not respond keeps its last usage.
    void poll(size_t first) { ask(first, false); }

    // A writer calls this before each write. If it is true, the writer awaits its replies, passes the master's INFO to
    // update(), and calls await_room(). Without limits it is never true.
    bool is_due_before(const MemoryNeed& next) {
        unseen_ += next.data;
        return unseen_ + next.payload >= allowance_;
    }
    // Waits while a shortage may pass. Errors: conflict (MEMORY_LIMIT); interrupted.
    Result<void> await_room(const MemoryNeed& next);

  private:
    void ask(size_t first, bool also_unlimited);
    void set_allowance();

    Context* context_;
    std::vector<const NodeState*> nodes_;
    std::vector<Deadline> silent_until_;
    MemoryBudget budget_;
    int64_t unseen_ = 0;  // the estimated memory of what was written since await_room()
    int64_t allowance_ = 0;
};

}  // namespace redisctl::changes
