// What a change stores on the Lease of its instance.
#pragma once

#include "base/result.h"
#include "changes/plan/plan.h"

#include <optional>
#include <string>

namespace redisctl::changes {

// The operation and its plan as stored on the lock, so that another machine can resume it.
std::string lock_note_for(const Plan& plan, const std::string& operation);

struct LockNote {
    std::string operation;
    Plan plan;
};
// Parses the text of lock_note_for(); nullopt if there is none. Errors: protocol, if this version cannot read the plan.
Result<std::optional<LockNote>> read_lock_note(const std::string& note);
// The same, but also nullopt if this version cannot read it.
std::optional<LockNote> find_lock_note(const std::string& text);

}  // namespace redisctl::changes
