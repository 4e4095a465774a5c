// What became of a system by a drill, and of all that it had acknowledged.
#pragma once

#include "base/time.h"
#include "drill/client.h"
#include "drill/record.h"
#include "drill/verdict.h"
#include "session/context.h"
#include "topology/picture.h"

#include <memory>
#include <vector>

namespace redisctl::drill {

struct Suffered {
    const topology::Picture& before;
    const std::vector<std::unique_ptr<Client>>& clients;
    TimePoint began, ended;  // the fault, and all watching
};

// Waits until the system is as before, a minute at most: Sentinels and operators may be at it still. Then counts and
// deletes the keys of the drill. What is not as before, or cannot be seen, is among the report's errors.
void judge(Context& context, const Suffered& suffered, Report& report);

// Also that nothing was lost, unless one of them is about that.
void expect(std::vector<Expectation> expected, Report& report);

}  // namespace redisctl::drill
