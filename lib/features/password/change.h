// Password changes: add a new password, remove the old one, and align nodes that have a different one.
#pragma once

#include "base/result.h"
#include "runner/change.h"
#include "runner/observer.h"
#include "session/context.h"

#include <string>
#include <vector>

namespace redisctl::password {

struct PasswordOptions {
    std::string file;  // --new-password-file; empty: generate a password
    std::string user;  // --acl-user; empty: the user that redisctl logs in as
    bool sentinels = false;
    Millis trial{5'000};  // HAProxy checks every 2 s by default
    std::vector<std::string> overrides;
};

// A refusal is in the result. Errors: usage; those of the observation and of the output.
Result<changes::Ended> rotate_password(Context& context, const PasswordOptions& options,
                                       changes::ChangeObserver& observer);
Result<changes::Ended> finish_rotation(Context& context, const PasswordOptions& options,
                                       changes::ChangeObserver& observer);
Result<changes::Ended> sync_passwords(Context& context, const PasswordOptions& options,
                                      changes::ChangeObserver& observer);

// Copies ACL users from `like` (empty: the master) to the other nodes, or from a Sentinel to the other Sentinels.
Result<changes::Ended> copy_users(Context& context, const std::vector<std::string>& users, std::string like,
                                  changes::ChangeObserver& observer);

}  // namespace redisctl::password
