// Who says who the master is. Nobody's word counts more than another's; the master is what all of them say.
#pragma once

#include "model/graph.h"
#include "model/instance_state.h"

#include <string>
#include <vector>

namespace redisctl::model {

// The witnesses, by source and then in the order of the state:
//  role      each node that answered: a master names itself, a replica the end of its chain (as far as it is known)
//  sentinel  each Sentinel: the address of the one master of its that belongs to this instance
//  label     each pod that a role label calls master (isMaster=true, redisfailovers-role, redis-role, role)
//  service   each Service of type master: every ready endpoint
// Fills sentinels[].master and master_node before.
std::vector<Witness> hear_witnesses(InstanceState& state, const AddressBook& book, const Graph& graph);

}  // namespace redisctl::model
