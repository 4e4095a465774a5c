// A user who pastes the printed hints until the instance has one master.
#pragma once

#include "client.h"
#include "session.h"

#include <string>

namespace redisctl::simulation {

// Runs the change and whatever must follow it. A dead end is recorded as a violation of the model.
void run_and_follow_hints(Session& session, SimulatedClient& client, const Proposed& first);

// Starts with `status`, or with `heal --keep` if `keep` names a node. Each change must also pass data_checks.h.
void repair(Session& session, SimulatedClient& client, const std::string& keep);

}  // namespace redisctl::simulation
