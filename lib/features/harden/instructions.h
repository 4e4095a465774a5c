// What the user does with the output of `harden`. Pure.
#pragma once

#include "harden/release.h"
#include "model/instance_state.h"
#include "output/instruction.h"

#include <string>
#include <vector>

namespace redisctl::harden {

// `flags`: the options of this run that change the output.
std::vector<output::Instruction> adoption_steps(const InstanceState& state, const Release& release,
                                                const std::vector<std::string>& flags);

// What can go wrong when the values are stored or deployed.
std::vector<output::Instruction> deployment_notes(const InstanceState& state, const Release& release);

}  // namespace redisctl::harden
