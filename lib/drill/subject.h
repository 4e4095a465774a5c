// The system that a drill is of, as it was before.
#pragma once

#include "base/error.h"
#include "base/result.h"
#include "drill/drill.h"
#include "fleet/node.h"
#include "health/facts.h"
#include "session/context.h"
#include "session/look.h"

#include <optional>

namespace redisctl::drill {

struct Subject {
    Look look;
    failover::Facts facts;  // instance, picture, and what Kubernetes says of it
    fleet::Node master;

    const topology::Picture& picture() const { return facts.picture; }
    const fleet::Instance& instance() const { return facts.instance; }
};

// `options`: of the drill whose permissions are to be reviewed. Errors: those of the look; refused without one master.
Result<Subject> find_subject(Context& context, const std::optional<Options>& options);

// Errors: those of look_at_one.
Result<Look> look_at_subject(Context& context);
// nullptr: there is none, or more than one.
const fleet::Node* master_of(const Look& seen);
Error no_master(const topology::Picture& picture);

}  // namespace redisctl::drill
