// Systems under the Spotahome operator. It looks every 30 s, makes a master of its oldest pod where it finds none, and
// so undoes a migration, unless its RedisFailover names one outside (spec.bootstrapNode). Source: github.com/spotahome/
// redis-operator operator/redisfailover/checker.go. Pure.
#pragma once

#include "health/facts.h"
#include "kube/api_error.h"
#include "net/endpoint.h"
#include "operations/plan.h"

#include <string>
#include <vector>

namespace redisctl::migrate {

bool is_led(const failover::Facts& facts, const std::string& node);

// At the end of the plan, for a node that is led: its operator makes all of its system follow one outside, which the
// plan calls `whom`; with `sentinels` theirs watch that one. nullptr: no operator.
failover::Step* add_lead(failover::Plan& plan, const failover::Facts& facts, const std::string& node,
                         const net::HostPort& outside, const std::string& whom, bool sentinels = false);
// It sees to a master among them again.
void add_freeing(failover::Plan& plan, const failover::Facts& facts, const std::string& node);

// Behind the step where the master moves from one to the other: the operators hear of it before they look again.
void tell_operators(failover::Plan& plan, const failover::Facts& facts, const std::string& from, const std::string& to);

// An operator that is told makes its Sentinels watch the new master at once; until it has done so after the last change
// they may have no quorum, which is in nobody's way.
void leave_out_led_sentinels(failover::Facts& facts);

std::vector<kube::Access> access_to_led(const failover::Facts& facts);

}  // namespace redisctl::migrate
