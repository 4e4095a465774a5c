// What tells an instance from another one of the same name. Journals, Leases and backups record it.
#pragma once

#include "changes/plan/same_system.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <set>
#include <string>
#include <vector>

namespace redisctl {

// The UIDs of the instance's pods, and of its Services, which outlive every pod.
std::set<std::string> object_uids(const InstanceState& state);

// For Plan::identity: the UIDs, and a digest of the API server's URL and CA. Either is enough to recognize the
// instance, because all objects can be replaced, and a cluster can have several URLs. Empty on plain hosts.
std::vector<std::string> kubernetes_identity(Context& context, const InstanceState& state);

changes::SystemId identify(Context& context, const InstanceState& state);

// Whether the plan belongs to the instance that --host or --sentinel names. Asks no server.
bool matches_named_hosts(const Globals& globals, const changes::Plan& plan);

}  // namespace redisctl
