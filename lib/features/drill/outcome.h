// Determines the state of an instance after a drill, and which acknowledged writes it lost.
#pragma once

#include "base/time.h"
#include "drill/client.h"
#include "drill/record.h"
#include "drill/verdict.h"
#include "model/instance_state.h"
#include "session/context.h"

#include <memory>
#include <string_view>
#include <vector>

namespace redisctl::drill {

struct FaultRecord {
    const InstanceState& before;
    const std::vector<std::unique_ptr<Client>>& clients;
    TimePoint began, ended;  // start of the fault; end of the observation
    std::vector<std::string_view> expected_findings = {};
};

// Waits up to a minute for the instance to recover, because Sentinels and operators may still be working. Then counts
// and deletes the drill's keys. Anything unrecovered or unobservable is added to the report's errors.
void judge(Context& context, const FaultRecord& record, Report& report);

// Evaluates the expectations. Zero lost writes is implied, unless one of them sets a limit on loss.
void expect(std::vector<Expectation> expected, Report& report);

}  // namespace redisctl::drill
