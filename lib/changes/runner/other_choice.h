// Whom a Sentinel promotes is its own choice, and what keeps it from the others (their priorities) an operator or a
// restart sets back. So the plan knows how it goes on with each of them, from the point of no return on.
#pragma once

#include "changes/executor/executor.h"
#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

#include <set>
#include <string>
#include <vector>

namespace redisctl::changes {

// More are not written down: the plan would grow with the square of their number.
constexpr size_t most_other_choices = 8;

// `others`: the same switch, to each of the others. `wanted`: the node that the user named, or empty. What only the old
// master of a planned switch has is saved to a file, `saved_as` and its name, before it follows another one than was
// waited for.
void add_other_choices(Plan& plan, std::vector<Plan> others, const std::string& wanted, const std::string& saved_as);

// The plan that goes on from what is there: one of its other choices, where that one is the master and the Sentinel was
// told to promote (`begun`), else `plan`.
Plan plan_that_came(InstanceClient& world, Plan plan, const std::set<std::string>& begun);

// `execute`, and where another one was promoted the rest with that one: `plan` is its plan then.
Report execute_with_choice(InstanceClient& world, Journal& journal, Observer& observer, Plan& plan,
                           const std::set<std::string>& begun, std::optional<int64_t> final_offset);

}  // namespace redisctl::changes
