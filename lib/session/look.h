// What most commands begin with: find the target, ask every node what it sees, join the answers. One API call and one
// round trip.
#pragma once

#include "base/hint.h"
#include "base/result.h"
#include "fleet/finder.h"
#include "session/context.h"
#include "session/views.h"
#include "topology/picture.h"

#include <string>
#include <vector>

namespace redisctl {

struct Look {
    fleet::Found found;
    std::vector<topology::Picture> pictures;       // one an instance, in the order of found.inventory.instances
    std::vector<topology::Picture> outdated = {};  // earlier pictures of this observation, oldest first
};

// routes: also which server each proxy leads to. everything: also what takes one more question to the servers.
enum class LookFor { state, routes, everything };

// One instance by what its nodes answered; without the findings that the user ignores.
topology::Picture picture_of(const Context& context, const fleet::Instance& instance, const Views& views);

// Errors: what find() says; dead nodes are part of the pictures. With plain hosts the masters and replicas that the
// hosts report are asked too, as far as they can be reached.
Result<Look> look(Context& context, LookFor what = LookFor::state);

// For commands that draw no picture: of plain hosts also the members that look() would find, Kubernetes has listed them
// all. Errors: why there is not one node; not_found also as look() has it. What was found before stands.
Result<void> add_members(Context& context, fleet::Found& found);

// A look at exactly one instance. Errors: also not_found, with the names, when there are several.
Result<Look> look_at_one(Context& context);

// Why there is no master to use: the error of the first node if none responds, else a refusal with this hint.
Error unknown_master(const topology::Picture& picture, const Hint& with_node);

}  // namespace redisctl
