// Passwords that are made here.
#pragma once

#include "base/result.h"
#include "base/secret.h"

#include <cstddef>
#include <string>

namespace redisctl {

// So many of the system's random bytes, a multiple of 4, as hexadecimal digits.
Secret new_password(size_t bytes);

// In a new file that the user alone can read, on the disk when it returns. Errors: io, also where it is there.
Result<void> save_password(const std::string& path, const Secret& password);

}  // namespace redisctl
