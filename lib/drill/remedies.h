// What to type so that the next drill goes better, by what the system is and what is set in it already.
#pragma once

#include "drill/drill.h"
#include "drill/record.h"
#include "drill/subject.h"
#include "session/context.h"

namespace redisctl::drill {

// Before the fault: the master is asked. What cannot be read counts as not set.
Remedies remedies_for(Context& context, const Subject& subject, const Options& options);

}  // namespace redisctl::drill
