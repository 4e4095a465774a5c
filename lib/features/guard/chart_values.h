// The values of the guard's Helm chart for the instances in scope, with the objects that each guard may change.
#pragma once

#include "base/json_values.h"
#include "base/result.h"
#include "guard/options.h"
#include "output/instruction.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl::guard {

struct ChartValues {
    Json values = Json::object();
    std::vector<std::string> instances;  // their full names
    std::string ns;  // the release must be in this namespace; empty if the values have a list of instances
    std::vector<output::Instruction> notes;
};

// Changes nothing. Without --failover-after, the last guard's delay is kept. Errors: those of the observation; refused
// if no instance can have such a guard; why objects that a list needs could not be read.
Result<ChartValues> chart_values(Context& context, const GuardOptions& options);

}  // namespace redisctl::guard
