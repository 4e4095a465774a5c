// Changes that were interrupted or killed: finished, undone, or closed.
#pragma once

#include "base/result.h"
#include "changes/runner/change.h"
#include "changes/runner/documents.h"
#include "changes/runner/observer.h"
#include "session/context.h"

#include <string>

namespace redisctl::changes {

// Finishes (Continue::forward) or undoes (backward) the operation of this ID, or the only unfinished one of the target.
// `is_sure`: the observer will agree without being asked, so that nothing has to wait for it. What refuses it is in the
// result. Errors: not_found; refused, for what goes on by its own command (OWN_COMMAND) or is of another system
// (OTHER_SYSTEM); those of the look; output's own.
Result<Ended> end_operation(Context& context, const std::string& wanted, Continue how, bool is_sure,
                            ChangeObserver& observer);

// The way on where it can neither be finished nor undone: it is over, and what it has borrowed is for heal. Errors:
// not_found; those of its journal.
Result<Ended> forget_operation(Context& context, const std::string& operation, ChangeObserver& observer);

}  // namespace redisctl::changes
