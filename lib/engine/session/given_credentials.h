// Reads the passwords and certificates that the flags and the environment name.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "fleet/keyring.h"
#include "session/globals.h"

namespace redisctl {

// Errors of each: usage, for a file or variable that is missing or empty.
Result<fleet::GivenLogin> given_login(const PasswordFlags& flags, const Environment& environment);
// The servers' login, which includes REDISCLI_AUTH.
Result<fleet::GivenLogin> given_redis_login(const Globals& globals, const Environment& environment);
Result<fleet::GivenTls> given_tls(const Globals& globals);

}  // namespace redisctl
