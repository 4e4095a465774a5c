// Whether exec may send a command to the selected nodes.
#pragma once

#include "base/result.h"
#include "model/instance_state.h"
#include "redis/codec.h"
#include "session/context.h"

#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

// A node that receives the command, and its observed state.
struct ExecTarget {
    size_t instance;
    const fleet::Node* node;
    const NodeState* state;  // nullptr: a Sentinel

    bool is_sentinel() const { return state == nullptr; }
    redis::Role role() const { return state && state->view ? state->view->role : redis::Role::unknown; }
    std::string_view role_word() const { return is_sentinel() ? "sentinel" : redis::role_name(role()); }
};

struct ExecConsent {
    bool yes = false;
    std::string confirm;
};

// Only a known read is sent in read-only mode, or to several instances that the user has not asked for. A replica gets
// no write, and a dangerous command needs the instance's name. May prompt. Errors: refused, interrupted.
Result<void> check_exec(Context& context, const std::vector<InstanceState>& instances,
                        const std::vector<ExecTarget>& targets, const redis::Request& command,
                        const ExecConsent& consent);

}  // namespace redisctl
