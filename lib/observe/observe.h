// Reads instances for every command that judges or changes one, so that all of them see the same members and facts.
#pragma once

#include "base/result.h"
#include "health/facts.h"
#include "observe/kubernetes.h"
#include "session/context.h"
#include "session/look.h"

#include <vector>

namespace redisctl::observe {

// Each depth includes the ones before it.
enum class Depth {
    roles,         // one round trip
    details,       // Sentinels that were not named; settings, users, clients and permissions
    measurements,  // logins between the nodes, the growth of offsets, and Kubernetes objects
    preflight,     // latency, and the caller's permissions in Kubernetes
};

enum class Scope { all, one, with_sentinels };

struct Options {
    Depth depth = Depth::roles;
    Scope scope = Scope::all;
    AccessNeeded access = {};  // for Depth::preflight
};

struct Observation {
    Look roles;                              // as `status` shows them; it owns the pods that `instances` point to
    std::vector<failover::Facts> instances;  // those in the scope, in the order of roles.pictures
};

// Starts again if a role changes meanwhile. Errors: those of look(); not_found if the scope is empty or ambiguous.
Result<Observation> observe(Context& context, const Options& options);

// The facts of an instance at Depth::roles.
failover::Facts facts_of(fleet::Instance instance, topology::Picture picture);

// Adds the details of the known members to facts at Depth::roles. Errors: interrupted.
Result<void> add_details(Context& context, failover::Facts& facts);

// observe() with Scope::one.
struct OneInstance {
    Look roles;
    failover::Facts facts;
};
Result<OneInstance> roles_of_one(Context& context);
Result<OneInstance> for_change(Context& context, const AccessNeeded& access);

}  // namespace redisctl::observe
