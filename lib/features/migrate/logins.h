// Each instance replicates from the other at some stage, and their passwords may differ. A master does not use its
// masterauth, so that is temporarily set to the other instance's password, and restored later. Pure.
#pragma once

#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "redis/connection.h"

#include <optional>
#include <string>
#include <vector>

namespace redisctl::migrate {

enum class MasterauthChange {
    none,      // the current masterauth works
    to_empty,  // masterauth is currently empty
    to_own,    // masterauth is the password of the node's own instance
    refused,   // masterauth has an unknown value that could not be restored
};

// Decides how the replica's masterauth must change. `admitted`: the result of testing it on the future master, if it
// was tested. `own`: redisctl's login for the replica.
MasterauthChange masterauth_change_for(const NodeState& replica, const std::optional<Result<void>>& admitted,
                                       const std::optional<redis::Login>& own);

// Appends a step that sets the replica's masterauth to redisctl's login for `master`, unless none is needed.
void add_masterauth_change(changes::Plan& plan, MasterauthChange masterauth_change, const std::string& replica,
                           const std::string& master);

// The old instance's Sentinels use one password for all monitored nodes. So `nodes`, the new instance, also accept the
// password of `source` until the migration ends. The step that removes it is skipped if it is already gone.
void add_second_password(changes::Plan& plan, const std::vector<std::string>& nodes, const std::string& source);
void add_one_password(changes::Plan& plan, const std::vector<std::string>& nodes, const std::string& source);

// An operator attaches all its nodes directly to the master, so `replicas` get redisctl's login for `master`. The undo
// sets the login for `before`.
void add_followers_login(changes::Plan& plan, const std::vector<std::string>& replicas, const std::string& master,
                         const std::string& before);

// The action that restores the replica's own masterauth; nullopt unless it has the other instance's password.
std::optional<changes::LogInAs> restoring_login(const NodeState& replica, const std::string& name,
                                                const std::optional<redis::Login>& own,
                                                const std::optional<redis::Login>& others);

}  // namespace redisctl::migrate
