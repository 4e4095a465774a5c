// What became of a system by a drill, and of all that it had acknowledged.
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "drill/client.h"
#include "drill/record.h"
#include "drill/verdict.h"
#include "session/context.h"
#include "session/look.h"

#include <memory>
#include <vector>

namespace redisctl::drill {

struct Suffered {
    const topology::Picture& before;
    const std::vector<std::unique_ptr<Client>>& clients;
    TimePoint began, ended;  // the fault, and all watching
    bool marked;             // the mark that allows drills should be there still
};

// Waits until the system is as before, a minute at most: Sentinels and operators may be at it still. Then deletes the
// keys of the drill. Errors: those of the look.
Result<void> judge(Context& context, const Suffered& suffered, Report& report);

// By default: nothing was lost.
void expect(std::vector<Expectation> expected, Report& report);

// nullptr: there is none, or more than one.
const fleet::Node* master_of(const Look& seen);
Error no_master(const topology::Picture& picture);

}  // namespace redisctl::drill
