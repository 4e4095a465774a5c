// Reads instances for every command that judges or changes one, so that all of them see the same members and facts.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "observe/kubernetes.h"
#include "observe/roles.h"
#include "session/context.h"

#include <functional>
#include <vector>

namespace redisctl::observe {

// Each depth includes the ones before it.
enum class Depth {
    roles,         // one round trip; discovers Sentinels only with --master-name or if a master has no replica
    members,       // always discovers Sentinels, and reads where proxies lead
    details,       // settings, users, clients and permissions
    measurements,  // logins between the nodes, the growth of offsets, and Kubernetes objects
    preflight,     // latency, and the caller's permissions in Kubernetes
};

enum class Scope { all, one, with_sentinels };

struct Options {
    Depth depth = Depth::roles;
    Scope scope = Scope::all;
    AccessNeeded access = {};  // for Depth::preflight
    // Called before the details of an instance are read, so that the caller's own requests can run meanwhile.
    std::function<void(const InstanceState&)> on_members = {};
    Purpose purpose = Purpose::work;  // health/assessment.h raises it to what its depth needs
    bool discovers_sentinels = true;  // that can take seconds; the context keeps those that it has discovered
};

// Starts again if a role changes meanwhile. Errors: those of observe::roles(); not_found if the scope is empty or
// ambiguous.
Result<Observation> observe(Context& context, const Options& options);

// Adds the details of the known members to a state at Depth::roles. Errors: interrupted.
Result<void> add_details(Context& context, InstanceState& state);

// observe() with Depth::preflight and Scope::one.
Result<InstanceState> for_change(Context& context, const AccessNeeded& access);

}  // namespace redisctl::observe
