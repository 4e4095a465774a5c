// Finds the causes of an instance's findings in its settings and logs.
#pragma once

#include "base/finding.h"
#include "base/result.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <cstdint>
#include <vector>

namespace redisctl::health {

// The findings of the first observation are outdated if a disconnected replica has reconnected since.
enum class FirstFindings : uint8_t { current, outdated };

// Finds the cause of each link in trouble, and checks doubtful key counts again. A healthy instance is asked nothing.
// Errors: interrupted.
Result<FirstFindings> diagnose_trouble(Context& context, InstanceState& state);

// Several rules may report the same finding.
void add_new(std::vector<Finding>& all, std::vector<Finding> more);

// The deep comparison has seen the data again, so its findings replace those of the first observation.
void replace_data_findings(std::vector<Finding>& findings, std::vector<Finding> deep);

}  // namespace redisctl::health
