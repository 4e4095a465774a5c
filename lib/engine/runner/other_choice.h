// A Sentinel chooses the replica that it promotes. Priorities steer it, but an operator or a restart can reset them. So
// a plan holds an alternative for each other replica, which starts at the point of no return.
#pragma once

#include "changes/executor/executor.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

#include <set>
#include <string>
#include <vector>

namespace redisctl::changes {

// `others`: the same switch, planned for each other replica. `wanted`: the node that the user named, or empty. The
// alternatives of a planned switch save the divergent writes of the old master to <file_prefix>-lost-<node>.resp before
// they demote it.
void add_other_choices(Plan& plan, std::vector<Plan> others, const std::string& wanted, const std::string& file_prefix);

// The alternative whose target has become the master, if the promotion step is among `begun`; otherwise `plan`.
Plan plan_for_promoted(InstanceClient& client, Plan plan, const std::set<std::string>& begun);

// Runs execute(). If the Sentinel promoted another replica, replaces `plan` with that alternative and finishes it.
Report execute_with_choice(InstanceClient& client, Journal& journal, Observer& observer, Plan& plan,
                           const std::set<std::string>& begun, const Readings& known);

}  // namespace redisctl::changes
