// Instances under the Spotahome operator. It reconciles every 30 s, and promotes its oldest pod if it finds no master.
// That undoes a migration, unless the RedisFailover names an external master (spec.bootstrapNode).
//
// A running reconciliation finishes with the old spec, and may demote the newly promoted master. So the operator is
// blocked while roles change: it sends SLAVEOF, which an ACL rule can deny, whereas redisctl sends REPLICAOF. It has
// read the new spec once it sets replica-priority: 0 with a bootstrapNode, otherwise 100.
// Source: github.com/spotahome/redis-operator operator/redisfailover/checker.go, api/redisfailover/v1/validate.go.
// Pure.
#pragma once

#include "changes/plan/plan.h"
#include "kube/api_error.h"
#include "model/instance_state.h"
#include "net/endpoint.h"

#include <string>
#include <vector>

namespace redisctl::migrate {

bool is_led(const InstanceState& state, const std::string& node);

// The unused address that a detached node replicates from. The operator connects to its own pods on the bootstrapNode's
// port (service/redis/client.go MakeSlaveOfWithPort), so they use their own port, as they do at startup.
net::HostPort unused_address_of(const InstanceState& state, const std::string& node);
bool is_let_go(const InstanceState& state, const std::string& node);

// Adds steps for the operator of one node's system at the end of a plan; none where it has no operator.
class OperatorSteps {
  public:
    OperatorSteps(const InstanceState& state, const std::string& node);

    // Keeps the operator from changing the role of any node, or only of this one, to which it may still attach the
    // others.
    void hold_off_all(changes::Plan& plan) const { hold_off(plan, side_); }
    void hold_off_master(changes::Plan& plan) const { hold_off(plan, {side_.front()}); }
    void let_in(changes::Plan& plan) const;

    // Makes the operator attach all nodes to an external master, named `whom` in the plan. This and the next two wait
    // until the operator has read the spec.
    void lead(changes::Plan& plan, const net::HostPort& outside, const std::string& whom) const;
    // Makes the operator keep the nodes detached and read-only.
    void detach(changes::Plan& plan, const net::HostPort& unused_address) const;
    // Lets the operator manage the instance's master again.
    void set_free(changes::Plan& plan) const;
    // After lead(): makes the operator point its Sentinels at the external master.
    void lead_sentinels(changes::Plan& plan, const net::HostPort& outside) const;
    // A reconciliation that began before the switch points the Sentinels at the old master again. Waits for the next
    // one to correct that.
    void await_sentinels(changes::Plan& plan, const std::vector<changes::Monitor>& sentinels,
                         const net::HostPort& master) const;

  private:
    void hold_off(changes::Plan& plan, const std::vector<std::string>& nodes) const;
    changes::SetBootstrapNode bootstrap(const net::HostPort& outside, bool sentinels = false) const;
    void await(changes::Plan& plan, changes::Condition sign) const;
    std::string id(const char* verb) const { return verb + ("-" + side_.front()); }

    std::string ns_, failover_;
    std::vector<std::string> side_;
};

// `of_other_system`: the new system's RedisFailover is in the same cluster.
std::vector<kube::Access> access_to_led(const InstanceState& state, bool of_other_system);

}  // namespace redisctl::migrate
