// Observes the instance that a drill runs on.
#pragma once

#include "base/error.h"
#include "base/result.h"
#include "drill/drill.h"
#include "fleet/node.h"
#include "health/facts.h"
#include "redis/codec.h"
#include "redis/value.h"
#include "session/context.h"
#include "session/look.h"

#include <optional>

namespace redisctl::drill {

struct Subject {
    Look look;
    failover::Facts facts;  // the instance, its state, and its Kubernetes data
    fleet::Node master;

    const topology::Picture& picture() const { return facts.picture; }
    const fleet::Instance& instance() const { return facts.instance; }
};

// `options`: of the drill whose permissions are to be reviewed. Errors: those of the observation; refused without one
// master.
Result<Subject> find_subject(Context& context, const std::optional<Options>& options);

// Errors: those of look_at_one.
Result<Look> look_at_subject(Context& context);
// nullptr: there is none, or more than one.
const fleet::Node* master_of(const Look& seen);
Error no_master(const topology::Picture& picture);

// Sends one command. Errors: those of the connection, and an error reply.
Result<redis::Value> ask_node(Context& context, const fleet::Node& node, redis::Request request);

}  // namespace redisctl::drill
