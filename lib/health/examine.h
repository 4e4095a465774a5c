// Everything that can be found out about instances: one look, what the Sentinels remember, and what a survey of every
// node and pod finds.
#pragma once

#include "base/result.h"
#include "session/look.h"

namespace redisctl {

// A look whose pictures have all findings, the worst first, and the health that follows. Connections stay open for more
// questions. Errors: those of look(); interrupted.
Result<Look> examine(Context& context);

// For `status`: finds the cause of each link in trouble, and checks doubtful key counts again. A healthy instance is
// asked nothing. Errors: interrupted.
Result<void> diagnose_trouble(Context& context, Look& seen);

}  // namespace redisctl
