// The first depth of every observation: finds the instances, and asks each process for its role in one round trip.
#pragma once

#include "base/hint.h"
#include "base/result.h"
#include "fleet/finder.h"
#include "kube/spotahome.h"
#include "model/instance_state.h"
#include "observe/leases.h"
#include "rules/complaints.h"
#include "session/context.h"
#include "session/views.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace redisctl::observe {

struct Observation {
    fleet::Found found;  // the discovery that it started from
    std::vector<InstanceState> instances;
    std::vector<InstanceState> outdated = {};                   // earlier states of this observation, oldest first
    std::map<std::string, InstanceLease> leases = {};           // by instance; from Purpose::guard on
    model::Fact<std::vector<kube::Deployment>> operators = {};  // with Purpose::health, if an instance has one
    std::map<std::string, std::vector<rules::ContainerLog>> proxy_logs = {};  // by instance, for `status` and `doctor`

    // For an observation of one instance.
    InstanceState& state() { return instances.front(); }
    const InstanceState& state() const { return instances.front(); }
};

// routes: which server each proxy leads to. everything: also whether each master accepts writes.
enum class Extras { none, routes, everything };

// What is read beside the nodes. A guard needs the Leases. A report on health also needs the operator, and the
// instances without pods. One on protection also needs the guards' Leases.
enum class Purpose : uint8_t { work, guard, health, protection };

// A node that does not respond is part of the state. On plain hosts, the masters and replicas that the hosts report are
// asked too. Errors: those of Context::find().
Result<Observation> roles(Context& context, Extras extras = Extras::none, Purpose purpose = Purpose::work);

// Errors: also not_found if there are several instances, or none.
Result<Observation> roles_of_one(Context& context, Purpose purpose = Purpose::work);

// The state that these views give, without the findings that the user ignores.
InstanceState state_of(const Context& context, const fleet::Instance& instance, const Views& views);

// For commands that need no state: on plain hosts, adds the members that roles() would find. Errors: there is no node.
Result<void> add_members(Context& context, fleet::Found& found);

// Why there is no master to use: the error of the first node if none responds, else a refusal with this hint.
Error unknown_master(const InstanceState& state, const Hint& with_node);

}  // namespace redisctl::observe

namespace redisctl {

using observe::Observation;

}  // namespace redisctl
