// The password of an instance: a new one beside the old, the old one removed, and nodes that have another one.
#pragma once

#include "base/result.h"
#include "changes/runner/change.h"
#include "changes/runner/observer.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl::password {

struct PasswordOptions {
    std::string file;  // --new-password-file; empty: one is made
    bool sentinels = false;
    std::vector<std::string> overrides;
};

// What refuses them is in the result. Errors: usage; those of the look; output's own.
Result<changes::Ended> rotate_password(Context& context, const PasswordOptions& options,
                                       changes::ChangeObserver& observer);
Result<changes::Ended> finish_rotation(Context& context, const PasswordOptions& options,
                                       changes::ChangeObserver& observer);
Result<changes::Ended> sync_passwords(Context& context, const PasswordOptions& options,
                                      changes::ChangeObserver& observer);

}  // namespace redisctl::password
