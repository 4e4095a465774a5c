// Suggests commands that improve the next drill, based on the instance's type and current settings.
#pragma once

#include "drill/drill.h"
#include "drill/record.h"
#include "drill/subject.h"
#include "session/context.h"

namespace redisctl::drill {

// Queries the master, so call it before the fault. An unreadable setting counts as unset.
Remedies remedies_for(Context& context, const Subject& subject, const Options& options);

}  // namespace redisctl::drill
