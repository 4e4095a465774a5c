// The last step of every change: the same observation as `status`, compared with the one before the change.
#pragma once

#include "base/finding.h"
#include "base/result.h"
#include "changes/plan/plan.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <functional>
#include <string_view>
#include <vector>

namespace redisctl::changes {

// The instance as `status` sees it now. Errors: those of the observation.
Result<InstanceState> observe_again(Context& context, const InstanceState& before);

// The critical findings of `after` that `before` lacks. A node that did not answer before has no new ones,
// and a fault that an outage has masked is not new either.
std::vector<Finding> new_critical_findings(const InstanceState& before, const InstanceState& after,
                                           const std::vector<std::string_view>& expected);

// Whether the plan itself explains the finding.
bool is_intended(const Plan& plan, const Finding& finding);

// Polls for some seconds until `select` finds nothing, because links, Sentinels and endpoints follow a change with a
// delay. Returns what is left. Errors: those of the observation.
using FindingSelector = std::function<std::vector<Finding>(const InstanceState&)>;
Result<std::vector<Finding>> await_findings_cleared(Context& context, const InstanceState& before,
                                                    const FindingSelector& select);

// The same for the new critical findings that the plan does not explain.
Result<std::vector<Finding>> await_new_findings(Context& context, const InstanceState& before, const Plan& plan,
                                                const std::vector<std::string_view>& expected);

}  // namespace redisctl::changes
