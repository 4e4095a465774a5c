// The one check for every change of roles: would a restart now lose writes that it would not have lost before? If it
// warns, a planned change needs the instance's name, and a repair or an emergency only says so. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::failover {

// Why a restart would undo the change, and the remedy.
struct RestartRisk {
    std::string cause, hint;
};

// Whether Sentinels, an operator, start hooks or a guard give a restarted node its role back.
bool restores_roles(const InstanceState& state);

// The risk if one of these nodes cannot save its new role in a configuration file.
std::optional<RestartRisk> unsaved_role_risk(const InstanceState& state, const std::vector<std::string>& nodes);

// Adds the check, unless there is a risk but the instance persists nothing that it could lose.
void add_restart_check(const InstanceState& state, const std::optional<RestartRisk>& risk, changes::Plan& plan);

}  // namespace redisctl::failover
