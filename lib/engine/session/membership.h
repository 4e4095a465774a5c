// Sentinels in a workload of their own may share no label with their servers. Only they can say whom they monitor.
#pragma once

#include "fleet/fleet.h"
#include "fleet/inventory.h"

#include <map>
#include <string>
#include <utility>

namespace redisctl {

class Membership {
  public:
    // Moves each group of lone Sentinels into the instance that it monitors. A group is asked until it has named one,
    // which then holds for the rest of the command. `other_system`: the inventory is a migration's second system.
    void settle(fleet::Inventory& inventory, fleet::Fleet& fleet, bool other_system, Deadline deadline);

  private:
    std::map<std::pair<bool, std::string>, std::string> monitored_;  // full instance names, by the group's full name
};

}  // namespace redisctl
