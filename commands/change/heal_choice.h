// What `heal` shows when the user has to choose between several masters.
#pragma once

#include "heal/diagnosis.h"
#include "model/instance_state.h"
#include "output/output.h"

#include <string>

namespace redisctl {

// A sentence, and a row for each master with the writes that only it has.
// Empty unless the choice is open, is between masters, and is the only obstacle.
std::string master_choice_text(const output::Output& output, const InstanceState& state,
                               const heal::Diagnosis& diagnosis);

}  // namespace redisctl
