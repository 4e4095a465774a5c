// The password of an instance: a new one beside the old, the old one removed, and nodes that have another one.
#pragma once

#include "base/result.h"
#include "changes/change.h"
#include "changes/observer.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl {

struct PasswordOptions {
    std::string file;  // --new-password-file; empty: one is made
    bool sentinels = false;
    std::vector<std::string> overrides;
};

// What refuses them is in the result. Errors: usage; those of the look; output's own.
Result<Ended> rotate_password(Context& context, const PasswordOptions& options, ChangeObserver& observer);
Result<Ended> finish_rotation(Context& context, const PasswordOptions& options, ChangeObserver& observer);
Result<Ended> sync_passwords(Context& context, const PasswordOptions& options, ChangeObserver& observer);

}  // namespace redisctl
