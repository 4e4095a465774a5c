// Observes the instance that a drill runs on.
#pragma once

#include "base/error.h"
#include "base/result.h"
#include "drill/drill.h"
#include "fleet/node.h"
#include "model/instance_state.h"
#include "observe/roles.h"
#include "redis/codec.h"
#include "redis/value.h"
#include "session/context.h"

#include <optional>

namespace redisctl::drill {

struct Subject {
    InstanceState state;  // with its Kubernetes data
    fleet::Node master;
};

// `options`: of the drill whose permissions are to be reviewed. Errors: those of the observation; refused without one
// master.
Result<Subject> find_subject(Context& context, const std::optional<Options>& options);

// nullptr: there is none, or more than one.
const fleet::Node* master_of(const Observation& seen);
Error no_master(const InstanceState& state);

// Sends one command. Errors: those of the connection, and an error reply.
Result<redis::Value> ask_node(Context& context, const fleet::Node& node, redis::Request request);

}  // namespace redisctl::drill
