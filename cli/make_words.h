// Translates a command line written for make/ops/redis.mk, such as `redis-role POD=redis-0`.
#pragma once

#include "base/result.h"
#include "cli/registry.h"

#include <optional>
#include <span>
#include <string>
#include <vector>

namespace redisctl::cli {

struct FromMake {
    std::vector<std::string> words;  // the equivalent redisctl arguments: `role redis-0`
    std::string next;                // the follow-up command that the make target suggested; usually empty
};

// Returns nullopt if the line has no make syntax. A variable that the target does not use is left unchanged, because it
// may be a pattern. Errors (usage): a password, which is not echoed; an unterminated quote.
Result<std::optional<FromMake>> from_make(std::span<const char* const> args, const Commands& commands);

}  // namespace redisctl::cli
