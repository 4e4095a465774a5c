// Asks each Sentinel of the instance what it would do: whom it calls master, the replicas it could promote, and whether
// enough others would agree.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "fleet/fleet.h"
#include "model/instance_state.h"

namespace redisctl::observe {

// Sets `details` of each Sentinel.
// Errors: interrupted; a dead Sentinel is a fact.
Result<void> read_sentinels(fleet::Fleet& fleet, InstanceState& state, Deadline deadline);

// Fills hello_refusal. A Sentinel checks the permission, and then ignores a hello that lacks its fields (redis
// src/sentinel.c sentinelProcessHelloMessage), so this changes nothing.
void probe_hellos(fleet::Fleet& fleet, InstanceState& state, Deadline deadline);

}  // namespace redisctl::observe
