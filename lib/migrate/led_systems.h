// Systems under the Spotahome operator. It looks every 30 s, makes a master of its oldest pod where it finds none, and
// so undoes a migration, unless its RedisFailover names one outside (spec.bootstrapNode).
//
// A look that has begun acts on the old spec to its end, and may demote the master that was just made. So the operator
// is held off while roles change: it says SLAVEOF, which an ACL can refuse, and we say REPLICAOF. It has read the new
// spec when it sets replica-priority: 0 with a bootstrapNode, else 100.
// Source: github.com/spotahome/redis-operator operator/redisfailover/checker.go, api/redisfailover/v1/validate.go.
// Pure.
#pragma once

#include "changes/plan/plan.h"
#include "health/facts.h"
#include "kube/api_error.h"
#include "net/endpoint.h"

#include <string>
#include <vector>

namespace redisctl::migrate {

bool is_led(const failover::Facts& facts, const std::string& node);

// What a node follows that is let go. The operator dials its own pods at the bootstrapNode's port (service/redis/
// client.go MakeSlaveOfWithPort), so theirs is their own port, as at their start.
net::HostPort parking_of(const failover::Facts& facts, const std::string& node);
bool is_let_go(const failover::Facts& facts, const std::string& node);

// Adds steps for the operator of one node's system at the end of a plan; none where it has no operator.
class OperatorSteps {
  public:
    OperatorSteps(const failover::Facts& facts, const std::string& node);

    // It changes the role of no node; or not of this one, behind which it may well gather the others.
    void hold_off_all(changes::Plan& plan) const { hold_off(plan, side_); }
    void hold_off_master(changes::Plan& plan) const { hold_off(plan, {side_.front()}); }
    void let_in(changes::Plan& plan) const;

    // It makes all nodes follow one outside, which the plan calls `whom`. Each waits until it has read that.
    void lead(changes::Plan& plan, const net::HostPort& outside, const std::string& whom) const;
    // They follow nobody, and refuse writes.
    void park(changes::Plan& plan, const net::HostPort& parking) const;
    // It sees to a master among them again.
    void set_free(changes::Plan& plan) const;
    // Behind lead(): it keeps its Sentinels at the one outside.
    void lead_sentinels(changes::Plan& plan, const net::HostPort& outside) const;
    // A look that began before the switch points them at the old master once more; the next one mends that.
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
std::vector<kube::Access> access_to_led(const failover::Facts& facts, bool of_other_system);

}  // namespace redisctl::migrate
