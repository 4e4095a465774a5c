// Finishes, undoes or closes a change that was interrupted or killed.
#pragma once

#include "base/result.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"

#include <string>

namespace redisctl::changes {

// Finishes (Continue::forward) or undoes (backward) operation `wanted`, or else the only unfinished one of the target.
// `has_consent`: the observer will agree without a prompt. A refusal by the runner is in the result.
// Errors: not_found; refused, if only its own command can continue the operation (OWN_COMMAND) or it belongs to another
// system (OTHER_SYSTEM); those of the observation and the output.
Result<Ended> end_operation(Context& context, const std::string& wanted, Continue how, bool has_consent,
                            ChangeObserver& observer);

// True if the journal of `operation` belongs to another instance than the target. Without an ID: if this machine has
// unfinished operations, but none of the target.
bool is_operation_of_other_target(const Globals& globals, const Environment& environment, const std::string& operation);

// Closes an operation that can be neither finished nor undone. heal restores its temporary settings.
// Errors: not_found; those of the journal.
Result<Ended> forget_operation(Context& context, const std::string& operation, ChangeObserver& observer);

}  // namespace redisctl::changes
